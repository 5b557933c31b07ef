import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { armor, Decrypter } from 'age-encryption';
import { beforeEach } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Context } from '../../../cli/operations/context.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import { amber, hubKey } from '../core.ts';
import * as cli from './cli-harness.ts';
import { createContext, path, useHandOverWorld, world, writeKeyFiles } from './hand-over-world.ts';
import { NodeFolder } from './node-folder.ts';

/** The hand-over's world, with amber as a folder. */

interface Entry {
  id: string;
  chain: object;
  vantages: unknown;
  custody?: string;
  nodes?: unknown[];
  timing?: object;
}

export const inFolder = (...names: string[]): string => join(cli.dir, ...names);
export let installer: NodeFolder;
export const getKeptFile = (): string => installer.keptFile;
export const connect = (destination: string): SshHost => installer.connect(destination);

export const editFile = (edit: (validators: [Entry, ...Entry[]]) => unknown): void => {
  const file = parse(readFileSync(path, 'utf8')) as { validators: [Entry, ...Entry[]] };
  edit(file.validators);
  writeFileSync(path, stringify(file));
};

export const openRecoveryCopy = (folder = cli.dir): Promise<string> => {
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const decrypter = new Decrypter();
  decrypter.addIdentity(read('hub-1.identity.txt').trim());
  return decrypter.decrypt(armor.decode(read('hub-1.key.age')), 'text');
};

const reportKeyFiles = (): Promise<void> =>
  writeKeyFiles(amber, installer.findKeyFiles(world.nowMs < world.stoppedMs + world.restartMs));

const stopAmber = (restarts: boolean): void => {
  world.stoppedMs = Math.min(world.stoppedMs, world.nowMs);
  world.restartMs = restarts ? world.nowMs - world.stoppedMs + 8_000 : Infinity;
};

/** Whenever the command sleeps, amber's guard reports what is on its disk. */
export const createProtectContext = (): Context => {
  const context = createContext();
  const sleep: Context['clock']['sleep'] = (ms) => context.clock.sleep(ms).then(reportKeyFiles);
  return { ...context, clock: { ...context.clock, sleep } };
};

/** Before each test, hub-1 is prepared and its fences are tested. Call it once, after `useCli`. */
export const useProtectWorld = (): void => {
  useHandOverWorld({ isSealed: false });
  beforeEach(async () => {
    installer = new NodeFolder(cli.dir, stopAmber);
    world.reactionMs = null;
    for (const name of readdirSync(cli.dir).filter((entry) =>
      /^(hub-1\.|var$|\.git)/.test(entry),
    )) {
      rmSync(inFolder(name), { recursive: true });
    }
    editFile(([{ chain }]) => {
      for (const folder of ['etc/baton', 'guards/amber', 'guards/birch']) {
        mkdirSync(inFolder(folder), { recursive: true });
        const guard = { validator: cli.hub, node: amber, unit: 'gaiad.service', chain };
        writeFileSync(inFolder(folder, 'hub-1.json'), JSON.stringify(guard));
      }
    });
    writeFileSync(installer.keyFile, hubKey.file);
    await reportKeyFiles();
  });
};
