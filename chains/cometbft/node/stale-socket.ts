import { lstatSync } from 'node:fs';
import type { DriverOptions } from '../../interface/node/driver.ts';

/**
 * A node that is killed leaves its socket's file behind, and no node starts while it is there. The
 * unit removes it before each start, but cosmovisor starts the new binary within the same run.
 */

/**
 * @returns what to call after each refused connection. A node refuses between `bind` and `listen`
 * too, so only the second refusal of the same file removes it.
 */
export const createSocketCleaner = (
  path: string,
  runOutside: NonNullable<DriverOptions['runOutside']>,
): (() => Promise<void>) => {
  let refused = '';
  return async () => {
    const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
    const earlier = refused;
    refused = stats?.isSocket() ? `${stats.ino} ${stats.ctimeNs}` : '';
    if (!stats || refused === '' || refused !== earlier) return;
    // A new node may have replaced the file by now, and may even have got the same inode.
    const same = ['-type', 's', '-inum', String(stats.ino)];
    const old = ['!', '-newerct', `@${(Number(stats.ctimeMs + 1n) / 1_000).toFixed(3)}`];
    const { exitCode } = await runOutside([
      'find',
      path,
      '-maxdepth',
      '0',
      ...same,
      ...old,
      '-delete',
    ]);
    if (exitCode !== 0) throw new Error(`${path} cannot be removed`);
  };
};
