import { readFileSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isSameFile, listClientFolder } from '../../adapters/os/client-files.ts';
import { logUnlessMissing } from '../../adapters/os/failure-log.ts';
import type { Outsider } from '../../chains/launch.ts';
import { parseVariables, toInvocation } from './command.ts';
import { toProgramArgs } from './processes.ts';

/** The processes of other units, containers and login sessions. */

const readOutsider = (root: string, pid: number, unit: string): Outsider | null => {
  const folder = join(root, 'proc', String(pid));
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const args = toProgramArgs(read('cmdline').split('\0').filter(Boolean));
  const groups = read('cgroup').trim();
  if (args.length === 0 || groups.split(/[/\n]/).includes(unit)) return null;
  // This shows a container's files without asking its runtime.
  const files = join(folder, 'root');
  const isOnHost = isSameFile(files, '/');
  const invocation = toInvocation({
    args,
    environment: parseVariables(read('environ').split('\0')),
    hasHiddenVariables: false,
    directory: readlinkSync(join(folder, 'cwd')),
    user: '$USER',
    mounts: [{ target: '/', source: isOnHost ? '/' : files }],
  });
  return { ...invocation, image: isOnHost ? null : 'unknown', pid, group: basename(groups) };
};

/** @param ownPids those of the unit and its containers. */
export const listOutsiders = (
  root: string,
  unit: string,
  ownPids: ReadonlySet<number>,
): Outsider[] =>
  listClientFolder(join(root, 'proc'))
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid && !ownPids.has(pid))
    .flatMap((pid) => {
      try {
        return readOutsider(root, pid, unit) ?? [];
      } catch (error) {
        // It has probably ended meanwhile.
        logUnlessMissing(`Reading the process ${pid}`, error);
        return [];
      }
    });
