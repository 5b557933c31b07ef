import type { Command } from 'commander';
import type { Context } from './context.ts';
import type { GlobalOptions } from '../io/global-options.ts';
import type { CommandResult, Output } from '../io/output.ts';

/**
 * Types shared by the files that register commands. Each action imports its command when it runs,
 * so `--help` loads none of them.
 */

/** The root command, `baton`. Commander needs a mapped type, not an interface, for its options. */
export type Program = Command<[], Pick<GlobalOptions, keyof GlobalOptions>>;

/**
 * Wraps a command as a Commander action that prints its result or error. The command receives
 * `First`, followed by the arguments and options that Commander parsed.
 */
type ActionWrapper<First> = <Args extends unknown[]>(
  action: (first: First, ...args: Args) => Promise<CommandResult>,
) => (...args: Args) => Promise<void>;

/** For commands that do not need AWS. */
export type RunOffline = ActionWrapper<Output>;

/** For commands that need a connection to the stack. */
export type Run = ActionWrapper<Context>;

/** The parser of an option that may be repeated. */
export const collect = (value: string, previous: readonly string[] = []): string[] => [
  ...previous,
  value,
];

export const chainNotSeen = [
  '--chain-not-seen',
  'go on if the chain cannot confirm that the key is silent; you have checked that yourself',
] as const;

export const yes = ['--yes', 'do not ask for confirmation'] as const;

/** Options of the commands that change the stack and the nodes' roles. */
export const adminOptions = {
  from: ['--from <folder>', 'the output of baton eject (default: . or baton-stack)'],
  profiles: [
    '--profiles <names>',
    'administrator profiles for the nodes’ other accounts, comma-separated',
  ],
  boundaries: [
    '--boundaries <arns>',
    'permissions boundaries for new roles in those accounts, comma-separated',
  ],
} as const;

export const planOption = [
  '--plan <hash>',
  'respond only to the plan with this hash, as shown in the request (at least 8 digits)',
] as const;
