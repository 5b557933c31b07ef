import { readFileSync, statSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { ClientCheck, Launch } from '../chains/client-check.ts';
import type { ChainConfig } from '../core/config/config.ts';
import { clientSeen, type ClientSeen } from '../core/guard/client.ts';
import { durationMs, type Clock } from '../core/safety/time.ts';
import type { Systemctl } from '../runtime/commands.ts';

/** Tells `baton doctor` which client this node runs, and how. No decision rests on it. */

const everyMs = durationMs(30_000);
const maxFileBytes = 1_000_000;

/** The client's user chooses the path, and a pipe in its place would hang the guard. */
const read = (file: string): string | null => {
  try {
    const found = statSync(file);
    return found.isFile() && found.size <= maxFileBytes ? readFileSync(file, 'utf8') : null;
  } catch {
    return null;
  }
};

export const launchOf = async (
  systemctl: Pick<Systemctl, 'properties' | 'commandLines'>,
  unit: string,
): Promise<Launch> => {
  const told = await systemctl.properties(unit, ['ExecStart', 'Environment']);
  const started = /argv\[\]=(.*?) ; ignore_errors=/.exec(told.get('ExecStart') ?? '')?.[1] ?? '';
  // A script or a variable may hide options, which only the running process shows.
  const lines = [started, ...(await systemctl.commandLines(unit))];
  const variables = (told.get('Environment') ?? '').matchAll(/(\w+)=([^\s"]*)/g);
  return {
    words: lines.flatMap((line) => line.match(/[^\s"']+/g) ?? []),
    environment: Object.fromEntries(
      [...variables].map(([, name = '', value = '']) => [name, value]),
    ),
    read,
  };
};

interface ClientWatch {
  readonly check: ClientCheck;
  readonly chain: ChainConfig;
  readonly launch: () => Promise<Launch>;
  readonly write: (seen: ClientSeen) => Promise<void>;
  readonly clock: Pick<Clock, 'sleep'>;
}

/** Runs until the signal, and writes only what has changed. It never throws. */
export const watchClient = async (
  { check, chain, launch, write, clock }: ClientWatch,
  signal: AbortSignal,
): Promise<void> => {
  let written: ClientSeen | undefined;
  while (!signal.aborted) {
    try {
      const release = await check.release(chain, signal).catch(() => written?.release ?? null);
      const setting = check.setting ? { setting: check.setting(await launch()) } : {};
      const seen = clientSeen.parse({ release, ...setting });
      if (!isDeepStrictEqual(seen, written)) await write(seen);
      written = seen;
    } catch {
      // An older stack refuses this item. The next round tries again.
    }
    await clock.sleep(everyMs, signal).catch(() => undefined);
  }
};
