import { readFileSync, statSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import type { ClientCheck, Launch } from '../../chains/interface/node/client-check.ts';
import type { ChainConfig } from '../../core/config/config.ts';
import {
  clientInfo,
  formatObstacle,
  type ClientInfo,
  type StopObstacle,
} from '../../core/guard/client.ts';
import { noProofPrefix } from '../../core/compat/legacy-text.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { Systemctl } from '../../adapters/os/commands.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';

/** Reports to `baton doctor` which client this node runs, and whether its stop can be proven. */

const intervalMs = durationMs(30_000);
const maxFileBytes = 1_000_000;

/**
 * Null unless the path is a readable, regular file. The client's user chooses the path, and a pipe
 * in its place would hang the guard.
 */
const readRegularFile = (file: string): string | null => {
  try {
    const stats = statSync(file);
    return stats.isFile() && stats.size <= maxFileBytes ? readFileSync(file, 'utf8') : null;
  } catch {
    return null;
  }
};

export const inspectLaunch = async (
  systemctl: Pick<Systemctl, 'properties' | 'commandLines'>,
  unit: string,
): Promise<Launch> => {
  const properties = await systemctl.properties(unit, ['ExecStart', 'Environment']);
  const started =
    /argv\[\]=(.*?) ; ignore_errors=/.exec(properties.get('ExecStart') ?? '')?.[1] ?? '';
  // A script or a variable may hide options, which only the running process shows.
  const lines = [started, ...(await systemctl.commandLines(unit))];
  const variables = (properties.get('Environment') ?? '').matchAll(/(\w+)=([^\s"]*)/g);
  return {
    args: lines.flatMap((line) => line.match(/[^\s"']+/g) ?? []),
    environment: Object.fromEntries(
      [...variables].map(([, name = '', value = '']) => [name, value]),
    ),
    read: readRegularFile,
  };
};

interface ClientWatch {
  readonly check: ClientCheck | undefined;
  readonly audit?: (() => Promise<StopObstacle | null>) | undefined;
  readonly log?: (message: string) => void;
  readonly chain: ChainConfig;
  readonly launch: () => Promise<Launch>;
  readonly write: (info: ClientInfo) => Promise<void>;
  readonly clock: Pick<Clock, 'sleep'>;
}

const toSetting = ({ cause, fix = 'check the unit' }: StopObstacle): ClientInfo['setting'] => ({
  state: 'on',
  sentence: `${noProofPrefix}${cause.slice(0, 400)}.`,
  fix: `On that machine, ${fix} (docs/operations/machines.md#containers-and-start-scripts).`,
});

/** Runs until the signal aborts, and writes only when something has changed. It never throws. */
export const watchClient = async (
  { check, audit, log, chain, launch, write, clock }: ClientWatch,
  signal: AbortSignal,
): Promise<void> => {
  let written: ClientInfo | undefined;
  let logged: string | null = null;
  while (!signal.aborted) {
    try {
      const obstacle = (await audit?.()) ?? null;
      const message = obstacle && `${noProofPrefix}${formatObstacle(obstacle)}.`;
      if (message !== null && message !== logged) log?.(message);
      logged = message;
      const release = await check?.release(chain, signal).catch((error: unknown) => {
        if (!signal.aborted) logFailure("Reading the client's version", error);
        return written?.release;
      });
      let setting = check?.setting?.(await launch());
      if (obstacle !== null && setting?.state !== 'on') setting = toSetting(obstacle);
      const info = clientInfo.parse({ release: release ?? null, ...(setting && { setting }) });
      if (!isDeepStrictEqual(info, written)) await write(info);
      written = info;
    } catch (error) {
      // For example, an older stack rejects this item. The next round tries again.
      logFailure('Reporting the client', error);
    }
    await clock.sleep(intervalMs, signal).catch(() => undefined);
  }
};
