import { isAbsolute, join, relative, resolve } from 'node:path';
import type { Invocation, Obstacle } from '../../chains/interface/node/launch.ts';
import type { User } from './user.ts';

/** A command and its surroundings. Any text that could not be determined contains a `$`. */

export type Variables = Readonly<Record<string, string>>;

export interface Mount {
  readonly target: string;
  /** Null if the files are not on this machine's disk. */
  readonly source: string | null;
}

export interface Account extends User {
  readonly group?: string | undefined;
  readonly extraGroups?: readonly string[];
}

export interface Command {
  readonly args: readonly string[];
  readonly environment: Variables;
  /** Something that could not be read may have set further variables. */
  readonly hasHiddenVariables: boolean;
  readonly directory: string;
  /** Only the name, if this machine does not know the user. */
  readonly user: Account | string;
  readonly mounts: readonly Mount[];
}

/** What the readers collect beside the commands. */
export interface Findings {
  readonly files: Set<string>;
  readonly gaps: Obstacle[];
}

export const defaultPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export const isUnknown = (text: string): boolean => text.includes('$');

export const resolvePath = (directory: string, path: string): string => {
  const whole = isAbsolute(path) ? path : `${directory}/${path}`;
  return isUnknown(whole) ? whole : resolve(whole);
};

export const locate = (
  { directory, mounts }: Pick<Command, 'directory' | 'mounts'>,
  path: string,
): string | null => {
  const absolute = resolvePath(directory, path);
  if (isUnknown(absolute)) return null;
  const mount = mounts
    .filter(({ target }) => `${absolute}/`.startsWith(join(target, '/')))
    .sort((first, second) => first.target.length - second.target.length)
    .at(-1);
  if (!mount?.source || isUnknown(mount.source)) return null;
  return join(mount.source, relative(mount.target, absolute));
};

/** Entries that are not of the form `NAME=VALUE` are left out. */
export const parseVariables = (entries: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    entries.flatMap((entry) => {
      const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(entry) ?? [];
      return name === undefined ? [] : [[name, value]];
    }),
  );

const switchUser = (user: Command['user']): string[] => {
  if (typeof user === 'string') return ['runuser', '-u', user, '--'];
  if (user.uid === process.getuid?.()) return [];
  const { uid, gid, group = gid, extraGroups = [] } = user;
  const groups = extraGroups.length > 0 ? `--groups=${extraGroups.join(',')}` : '--init-groups';
  return ['setpriv', `--reuid=${uid}`, `--regid=${group}`, groups];
};

/** Runs other arguments in the command's place. */
export const toHostCommand = (command: Command, args: readonly string[]): string[] => [
  ...switchUser(command.user),
  ...['env', '-i', `--chdir=${locate(command, '.') ?? '/'}`],
  ...Object.entries(command.environment).map(([name, value]) => `${name}=${value}`),
  ...args,
];

export const findHome = ({ environment, user }: Command): string | null => {
  const home = environment['HOME'] ?? (typeof user === 'string' ? '' : user.home);
  return home === '' || isUnknown(home) ? null : home;
};

export const toInvocation = (command: Command): Invocation => ({
  args: command.args,
  environment: command.environment,
  hasHiddenVariables: command.hasHiddenVariables,
  userHome: findHome(command),
  image: null,
  locate: (path) => locate(command, path),
  toCommand: (args) => toHostCommand(command, args),
});

export const toGap = (error: unknown, summary: string): Obstacle => ({
  cause: `${summary}: ${(error as Error).message}`,
  fix: 'Correct that, or start the client with a plain command in ExecStart.',
});

export const removeDuplicates = <T>(
  items: readonly T[],
  toKey = (item: T): unknown => item,
): T[] => [...new Map(items.map((item) => [JSON.stringify(toKey(item)), item])).values()];
