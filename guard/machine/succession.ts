import { readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { runCommand } from '../../adapters/os/commands.ts';
import { logFailure, logUnlessMissing } from '../../adapters/os/failure-log.ts';
import { decodeText } from '../../adapters/os/text-file.ts';
import type { InheritedClient } from '../../chains/interface/node/driver.ts';
import { hashJson } from '../../core/canonical.ts';
import { tryParseJson } from '../../core/parse.ts';
import { term } from '../../core/safety/ids.ts';
import { watermark } from '../../core/safety/watermark.ts';

/**
 * How a guard leaves its client to the next one: a file named `keyless` or `signing`, in a folder
 * that no boot keeps. With neither, guard/systemd/after-guard.sh stops the client when the guard ends.
 */

/** Passes a running client from one guard to the next, within one boot. */
export interface Succession {
  readonly inherited: InheritedClient | null;
  /** With null, the client is stopped if this guard ends. @throws Error if the old record remains. */
  readonly record: (client: InheritedClient | null) => void;
  /** Whether systemd is about to start another guard with the same settings. */
  readonly hasSuccessor: () => Promise<boolean>;
}

const kinds = ['keyless', 'signing'] as const;
const storedClient = z.object({
  settings: z.string(),
  client: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('keyless'), usedRun: z.string().nullish() }),
    z.object({
      kind: z.literal('signing'),
      term,
      run: z.string().nullable(),
      floor: watermark.optional(),
    }),
  ]),
});

/** These say where the key is, and by which lease it is there. */
const keySettings = ['table', 'node', 'custody', 'unit', 'launches', 'paths', 'chain'];
const listJobsMs = 2_000;

/** Of the file as written, because two releases may fill in different defaults. */
const hashKeySettings = (configFile: string): string => {
  const file = JSON.parse(decodeText(readFileSync(configFile))) as Record<string, unknown>;
  return hashJson(keySettings.map((name) => file[name]));
};

export interface SuccessionHost {
  readonly folder: string;
  readonly configFile: string;
  readonly guardUnit: string;
  /** False for a guard that gives its client no key. */
  readonly canAdopt: boolean;
  /**
   * This guard's program, through the link that the installer switches. Set if the keys may not be
   * those of the file: an earlier release would not look for them, so no other release may adopt.
   */
  readonly pinnedProgram?: string | undefined;
  /** Such a client is never recorded as keyless, so one that was started by hand is stopped too. */
  readonly runsOnlyWithKey?: boolean;
  readonly isClientActive: () => Promise<boolean>;
  /** @throws Error unless the client has stopped and the key is wiped. */
  readonly stopClient: () => Promise<unknown>;
  readonly run?: typeof runCommand;
}

/** Null if there is no such file, and undefined if this release cannot parse it. */
const readStored = (file: string): z.infer<typeof storedClient> | null | undefined => {
  try {
    return tryParseJson(storedClient, readFileSync(file, 'utf8'));
  } catch (error) {
    logUnlessMissing(`Reading ${file}`, error);
    return null;
  }
};

const readInherited = async (
  { folder, canAdopt, isClientActive, stopClient }: SuccessionHost,
  settings: string,
): Promise<InheritedClient | null> => {
  const signing = readStored(join(folder, 'signing'));
  if (signing === null) {
    const keyless = readStored(join(folder, 'keyless'));
    return keyless?.settings === settings ? keyless.client : null;
  }
  if (canAdopt && signing?.settings === settings && (await isClientActive())) return signing.client;
  // A driver with other settings might not find the key.
  await stopClient();
  return null;
};

export const openSuccession = async (host: SuccessionHost): Promise<Succession> => {
  const { folder, configFile, guardUnit, run = runCommand } = host;
  const settings = hashKeySettings(configFile);
  const findRelease = (): string | undefined =>
    host.pinnedProgram && realpathSync(host.pinnedProgram);
  const release = findRelease();
  const record: Succession['record'] = (client) => {
    for (const kind of kinds) rmSync(join(folder, kind), { force: true });
    if (client === null || (client.kind === 'keyless' && host.runsOnlyWithKey === true)) return;
    try {
      writeFileSync(join(folder, client.kind), JSON.stringify({ settings, client }));
    } catch (error) {
      // It only costs a restart of the client.
      logFailure('Recording the state of the client', error);
    }
  };
  const inherited = await readInherited(host, settings);
  if (inherited === null) record(null);
  return {
    inherited,
    record,
    hasSuccessor: async () => {
      const argv = ['systemctl', 'list-jobs', '--no-legend', '--full', guardUnit];
      const { stdout } = await run(argv, { timeoutMs: listJobsMs });
      return (
        /\srestart\s/.test(stdout) &&
        hashKeySettings(configFile) === settings &&
        findRelease() === release
      );
    },
  };
};
