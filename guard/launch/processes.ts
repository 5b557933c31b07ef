import { basename } from 'node:path';
import { containerTools, shells } from '../../adapters/os/workload.ts';
import { parseVariables, type Command } from './command.ts';
import type { LaunchHost } from './host.ts';
import { isWrapper } from './wrappers.ts';

/** Reads running processes from /proc, which the guard's sandbox hides. */

const printProcesses = `for pid; do
  cd "/proc/$pid" || continue
  echo "$(base64 -w0 cmdline) $(base64 -w0 environ) $(readlink -n cwd | base64 -w0) $(grep ^Uid: status | cut -f2)"
done; true`;

const decode = (field: string): string[] =>
  field === '' ? [] : Buffer.from(field, 'base64').toString().replace(/\0$/, '').split('\0');

/** Empty for a process that only waits for its child, whose arguments it repeats. */
export const toProgramArgs = (args: readonly string[]): readonly string[] => {
  const tool = basename(args[0] ?? '');
  if (isWrapper(tool) || containerTools.test(tool)) return [];
  if (!shells.test(tool)) return args;
  return args[1]?.startsWith('-') ? [] : args.slice(1);
};

/** @param base supplies what /proc does not show. */
export const readProcesses = async (
  pids: readonly number[],
  base: Command,
  host: Pick<LaunchHost, 'run' | 'findUser'>,
): Promise<Command[]> => {
  if (pids.length === 0) return [];
  const { exitCode, stdout } = await host.run([
    'sh',
    '-c',
    printProcesses,
    'sh',
    ...pids.map(String),
  ]);
  if (exitCode !== 0) throw new Error(`the process ${pids[0]} cannot be read from /proc`);
  const commands: Command[] = [];
  for (const line of stdout.split('\n')) {
    const [commandLine = '', variables = '', directory = '', uid = ''] = line.split(' ');
    const args = toProgramArgs(decode(commandLine));
    if (args.length === 0) continue;
    const isSameUser = typeof base.user !== 'string' && String(base.user.uid) === uid;
    commands.push({
      ...base,
      args,
      environment: variables === '' ? base.environment : parseVariables(decode(variables)),
      directory: decode(directory)[0] ?? base.directory,
      user: isSameUser ? base.user : ((await host.findUser(uid)) ?? uid),
    });
  }
  return commands;
};

/** A process and its descendants. */
export const listProcessTree = async (root: number, host: LaunchHost): Promise<number[]> => {
  const { stdout } = await host.run(['ps', '-e', '-o', 'pid=,ppid=']);
  const processes = stdout.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
  const pids = new Set([root]);
  // The loop also visits the children that it adds.
  for (const member of pids) {
    for (const [pid = 0, parent] of processes) if (parent === member) pids.add(pid);
  }
  return [...pids];
};
