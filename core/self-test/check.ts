import * as z from 'zod';
import { toOneLine } from '../safety/text.ts';

/** The result of one check of `baton doctor --self-test`. */

const line = z
  .string()
  .overwrite((text) => toOneLine(text).slice(0, 2_000))
  .min(1);

export const selfTestCheck = z.strictObject({
  /** A stable name, such as `lease-writes` or `step:TakeTerm`. */
  name: z.string().min(1).max(200),
  /** `skipped` means that the check did not run, and `unknown` that it ran without a result. */
  state: z.enum(['passed', 'warning', 'failed', 'unknown', 'skipped']),
  /**
   * A stable code such as `AccessDenied`, or null if the check passed. Not an enum, so that a
   * command line can show the results of a newer stack.
   */
  reason: z.string().min(1).max(80).nullable(),
  message: line,
  /** The command to run or the change to make. Null if there is nothing to do. */
  next: line.nullable(),
  durationMs: z.number().int().min(0),
});
export type SelfTestCheck = z.infer<typeof selfTestCheck>;

/** A check before it is named and timed. */
export type CheckOutcome = Omit<SelfTestCheck, 'name' | 'durationMs'>;

export const passed = (message: string): CheckOutcome => ({
  state: 'passed',
  reason: null,
  message,
  next: null,
});

export const failed = (reason: string, message: string, next: string): CheckOutcome => ({
  state: 'failed',
  reason,
  message,
  next,
});

export const warning = (reason: string, message: string, next: string): CheckOutcome => ({
  ...failed(reason, message, next),
  state: 'warning',
});

export const unknown = (reason: string, message: string, next: string): CheckOutcome => ({
  ...failed(reason, message, next),
  state: 'unknown',
});

export const skipped = (reason: string, message: string, next?: string): CheckOutcome => ({
  state: 'skipped',
  reason,
  message,
  next: next ?? null,
});

/** The caller chooses nothing: no validator, ARN or URL comes from the event. */
export const selfTestRequest = z.strictObject({});

export const selfTestResponse = z.strictObject({
  checks: z.array(selfTestCheck),
  sentence: line,
});
