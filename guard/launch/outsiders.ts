import { readFileSync, readlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isMissing, isSameFile, listClientFolder } from '../../adapters/os/client-files.ts';
import type { Outsider } from '../../chains/interface/node/launch.ts';
import { parseVariables, toInvocation, type Command } from './command.ts';
import { toProgramArgs } from './processes.ts';

/** The processes of other units, containers and login sessions. */

const unreadProcess: Omit<Command, 'args'> = {
  environment: {},
  hasHiddenVariables: true,
  directory: '$PWD',
  user: '$USER',
  mounts: [],
};

const hasEnded = (error: unknown): boolean =>
  isMissing(error) || (error as NodeJS.ErrnoException).code === 'ESRCH';

const readOutsider = (root: string, pid: number, unit: string): Outsider | null => {
  const folder = join(root, 'proc', String(pid));
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  let args: readonly string[] = [];
  let group = 'an unknown cgroup';
  try {
    args = toProgramArgs(read('cmdline').split('\0').filter(Boolean));
    if (args.length === 0) return null;
    const groups = read('cgroup').trim();
    if (groups.split(/[/\n]/).includes(unit)) return null;
    group = basename(groups);
    // This shows a container's files without asking its runtime.
    const files = join(folder, 'root');
    const isOnHost = isSameFile(files, '/');
    const invocation = toInvocation({
      ...unreadProcess,
      args,
      environment: parseVariables(read('environ').split('\0')),
      hasHiddenVariables: false,
      directory: readlinkSync(join(folder, 'cwd')),
      mounts: [{ target: '/', source: isOnHost ? '/' : files }],
    });
    return { ...invocation, image: isOnHost ? null : 'unknown', pid, group, failure: null };
  } catch (error) {
    if (hasEnded(error)) return null;
    const failure = (error as Error).message;
    return { ...toInvocation({ ...unreadProcess, args }), pid, group, failure };
  }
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
    .flatMap((pid) => readOutsider(root, pid, unit) ?? []);
