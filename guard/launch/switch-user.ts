import { defaultPath, toHostCommand, type Command } from './command.ts';
import type { LaunchHost } from './host.ts';

/**
 * Baton runs a unit's container runtime, and its client's tools, as the user whom its scripts name.
 * Whoever can edit such a script must not gain rights by writing `sudo` or `su` into it.
 */

interface UserSwitch {
  readonly caller: Command;
  /** The command as it would run if the switch succeeds. */
  readonly target: Command;
  readonly usesSudo: boolean;
  readonly passesVariables: boolean;
}

/** @returns the target, which keeps the caller's rights unless the machine grants it others. */
export const limitRights = async (
  { caller, target, usesSudo, passesVariables }: UserSwitch,
  run: LaunchHost['run'],
): Promise<Command> => {
  const unchanged = { ...target, user: caller.user };
  if (typeof caller.user === 'string') return unchanged;
  if (caller.user.uid === 0) return target;
  if (!usesSudo || typeof target.user === 'string' || target.args.length === 0) return unchanged;

  // With the caller's own variables, the caller would choose which program answers.
  const asker = { ...caller, directory: target.directory, environment: { PATH: defaultPath } };
  // A variable such as LD_PRELOAD can run any code, so it needs the right to run any program.
  const asked = passesVariables ? ['env'] : target.args;
  const { exitCode } = await run(
    toHostCommand(asker, ['sudo', '-n', '-l', '-u', target.user.name, '--', ...asked]),
  );
  if (exitCode !== 0) return unchanged;
  if (passesVariables) return target;
  return { ...target, environment: { ...target.environment, PATH: defaultPath } };
};
