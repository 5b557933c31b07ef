import type { Command } from 'commander';
import type { Context } from '../context.ts';
import type { Answer, Output } from '../output.ts';

/**
 * What files that register commands share. Each action imports its command when it runs, so
 * `--help` loads none.
 */

/** The options before or after any command. */
export interface GlobalOptions {
  readonly json: boolean;
  readonly verbose: boolean;
  readonly stack?: string;
  readonly region?: string;
  readonly profile?: string;
  readonly settings?: string;
}

/**
 * True when somebody has said which stack is meant. Commands that can do without one ask AWS only
 * then.
 */
export const namesStack = ({ stack, settings }: GlobalOptions): boolean =>
  (stack ?? settings ?? process.env['BATON_STACK'] ?? process.env['BATON_KMS_KEY']) !== undefined;

/** Makes an action of a command that needs no AWS. */
export type RunHere = (
  action: (output: Output, ...args: string[]) => Promise<Answer>,
) => (...args: unknown[]) => Promise<void>;

/** Makes an action of a command: its context, its arguments, and what becomes of its answer. */
export type Run = (
  action: (context: Context, ...args: string[]) => Promise<Answer>,
) => (...args: unknown[]) => Promise<void>;

const text = (value: unknown): string | undefined =>
  typeof value === 'string' ? value : undefined;

export const option = (command: Command, name: string): string | undefined =>
  text(command.opts<Record<string, unknown>>()[name]);
export const flag = (command: Command, name: string): boolean =>
  command.opts<Record<string, unknown>>()[name] === true;
