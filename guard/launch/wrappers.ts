import { basename } from 'node:path';
import { parseVariables, resolvePath, type Command } from './command.ts';
import type { LaunchHost } from './host.ts';
import { parseOptions } from './options.ts';
import { limitRights } from './switch-user.ts';
import { splitWords } from '../../adapters/os/unit-syntax.ts';

/** Programs that run the rest of their command line. */

/** `options`: those that take a value. `operands`: how many come before the command. */
const wrappers = new Map<string, { options?: string; operands?: number }>(
  Object.entries({
    env: { options: '-u --unset -C --chdir -S --split-string' },
    exec: { options: '-a' },
    nice: { options: '-n --adjustment' },
    ionice: { options: '-c --class -n --classdata' },
    taskset: { operands: 1 },
    chrt: { operands: 1 },
    numactl: {
      options: '-i --interleave -m --membind -N --cpunodebind -C --physcpubind -p --preferred',
    },
    timeout: { options: '-k --kill-after -s --signal', operands: 1 },
    flock: { options: '-w --timeout -E', operands: 1 },
    stdbuf: { options: '-i -o -e' },
    'systemd-cat': { options: '-t -p' },
    sudo: { options: '-u --user -g --group -D --chdir' },
    runuser: { options: '-u --user -g --group -G -s --shell -c --command' },
    su: { options: '-g --group -G -s --shell -c --command' },
    gosu: { operands: 1 },
    'su-exec': { operands: 1 },
    command: {},
    nohup: {},
    prlimit: {},
    setsid: {},
    tini: {},
    'docker-init': {},
    'dumb-init': {},
  }),
);

export const isWrapper = (program: string): boolean => wrappers.has(basename(program));

/** The command that a wrapper runs. It has no arguments if there is none. */
export const unwrap = async (
  command: Command,
  { findUser, run }: Pick<LaunchHost, 'findUser' | 'run'>,
): Promise<Command> => {
  const [program = '', ...rest] = command.args;
  const tool = basename(program);
  const { options = '', operands: skipped = 0 } = wrappers.get(tool) ?? {};
  const takesValue = (option: string): boolean => options.split(' ').includes(option);
  const { operands, list, last } = parseOptions(rest, takesValue);
  let args = operands.slice(skipped);
  let { environment, directory, user, hasHiddenVariables } = command;
  let userName: string | undefined;
  switch (tool) {
    case 'command':
      if (last('-v', '-V') !== undefined) args = [];
      break;
    case 'env': {
      const isCleared = last('-', '-i', '--ignore-environment') !== undefined;
      const kept = Object.entries(environment).filter(
        ([name]) => !isCleared && !list('-u', '--unset').includes(name),
      );
      environment = Object.fromEntries(kept);
      directory = resolvePath(directory, last('-C', '--chdir') ?? '.');
      args = [...list('-S', '--split-string').flatMap(splitWords), ...args];
      break;
    }
    case 'sudo':
      userName = last('-u', '--user') ?? 'root';
      directory = resolvePath(directory, last('-D', '--chdir') ?? '.');
      if (last('-E', '--preserve-env') === undefined)
        environment = { PATH: environment['PATH'] ?? '' };
      break;
    case 'gosu':
    case 'su-exec':
      userName = operands[0]?.split(':')[0];
      break;
    case 'su':
    case 'runuser': {
      userName = last('-u', '--user');
      if (userName !== undefined) break;
      userName = operands[0] ?? 'root';
      const later = parseOptions(operands.slice(1), takesValue);
      args = ['sh', '-c', last('-c', '--command') ?? later.last('-c', '--command') ?? ''];
    }
  }
  if (userName !== undefined) {
    const found = await findUser(userName);
    const home = found?.home ?? '$HOME';
    user = found ?? userName;
    environment = { ...environment, HOME: home, USER: userName };
    if (last('-', '-i', '-l', '--login') !== undefined) {
      directory = home;
      hasHiddenVariables = true;
    }
  }
  const passesVariables = /^\w+=/.test(args[0] ?? '') || last('-E', '--preserve-env') !== undefined;
  while (/^\w+=/.test(args[0] ?? '')) {
    environment = { ...environment, ...parseVariables(args.splice(0, 1)) };
  }
  const target = { ...command, args, environment, directory, user, hasHiddenVariables };
  if (userName === undefined) return target;
  return limitRights({ caller: command, target, usesSudo: tool === 'sudo', passesVariables }, run);
};
