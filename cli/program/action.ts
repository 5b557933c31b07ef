import type { Command } from 'commander';
import type { Context } from '../context.ts';
import type { Answer, Output } from '../output.ts';

/**
 * What files that register commands share. Each action imports its command when it runs, so
 * `--help` loads none.
 */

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
