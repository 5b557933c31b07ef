import { drain, type DrainOptions } from '../../../../cli/commands/drain/drain.ts';
import { returnToPreferred } from '../../../../cli/commands/switchover/preferred.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { listLines, type CommandResult } from '../../../../cli/io/output.ts';
import { BatonError } from '../../../../core/errors.ts';
import { robin } from '../operators.ts';
import type { World } from '../world.ts';

/**
 * The real commands for machines, each in a process that can be killed. They draw the id of their
 * list, so a run can be replayed only inside `inSandbox`.
 */

export interface Command {
  /** True once it has exited or was killed. */
  isOver: boolean;
  /** Undefined after an error, and if it was killed. */
  exitCode: number | undefined;
  isSafeToReboot: boolean;
  json?: unknown;
  kill(): void;
}

const defaults = { reason: 'kernel update', yes: true, wait: true };

export const startCommand = (
  world: World,
  text: string,
  run: (context: Context) => Promise<CommandResult>,
  by: string = robin,
): Command => {
  const proc = world.operators.newProcess();
  const print = (line: string): void => {
    world.checker.onOutput(line);
    world.log(`${text}: ${line}`);
  };
  const command: Command = {
    isOver: false,
    exitCode: undefined,
    isSafeToReboot: false,
    kill: () => {
      if (command.isOver) return;
      world.log(`${text} is killed.`);
      proc.kill();
      command.isOver = true;
    },
  };
  const base = world.operators.createContext(by, proc);
  world.log(`$ ${text}`);
  void run({ ...base, output: { ...base.output, progress: print } })
    .then(
      ({ json, exitCode = 0, ...printed }) => {
        print(listLines(printed).join('\n'));
        command.exitCode = exitCode;
        command.json = json;
        command.isSafeToReboot = (json as { safeToReboot?: boolean }).safeToReboot === true;
      },
      (error: unknown) => {
        if (error instanceof BatonError) print(`${error.code}: ${error.message}`);
        else world.checker.violateLiveness(`${text} crashed: ${String(error)}`);
      },
    )
    .finally(() => {
      command.isOver = true;
    });
  return command;
};

export const startDrain = (
  world: World,
  names: readonly string[],
  options: Partial<DrainOptions> = {},
): Command =>
  startCommand(
    world,
    ['baton drain', ...names, ...(options.undo ? ['--undo'] : [])].join(' '),
    (context) => drain(context, names, { ...defaults, ...options }),
  );

export const startReturn = (world: World): Command =>
  startCommand(world, 'baton switchover --preferred', (context) =>
    returnToPreferred(context, [], defaults),
  );
