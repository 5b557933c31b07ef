import * as z from 'zod';
import { hashOf } from '../canonical.ts';
import { executionName, nodeId } from '../safety/ids.ts';
import { oneLine } from '../safety/text.ts';
import type { Plan } from './plan.ts';

/**
 * Every execution of a validator, however it ended. Assess notes its start and Conclude its end.
 * No release rests on these notes.
 */

export const mostAttempts = 50;

export const attempt = z.object({
  execution: executionName,
  startedMs: z.number(),
  askedBy: z.string().overwrite(oneLine),
  reason: z.string().overwrite(oneLine),
  /** Absent where Assess made no plan. */
  move: z
    .object({
      basis: z.string(),
      to: nodeId,
      lowersFloor: z.boolean(),
      /** Absent where nobody has to approve. */
      answerByMs: z.number().optional(),
    })
    .optional(),
  /** Absent while it runs, and when somebody stopped it. */
  end: z
    .object({
      /** The workflow's last state. */
      name: z.string(),
      atMs: z.number(),
      what: z.string().overwrite(oneLine),
      next: z.string(),
      answeredBy: z.array(z.string()),
      /** For how long no signature was seen, up to this end. */
      downMs: z.number().nullable(),
    })
    .optional(),
});
export type Attempt = z.infer<typeof attempt>;

/** Text in an attempt is cut, so that all of them fit one item. */
export const brief = (text: string, longest: number): string =>
  text.length > longest ? `${text.slice(0, longest).toWellFormed()}…` : text;

export const begun = (
  { execution, cause }: Pick<Plan, 'execution' | 'cause'>,
  startedMs: number,
): Attempt => ({
  execution,
  startedMs,
  askedBy: brief(cause.by, 300),
  reason: brief(cause.reason, 200),
});

/** What a plan rests on. TakeTerm refuses a plan whose basis has changed. */
export const basisOf = ({ term, phase, config }: Pick<Plan, 'term' | 'phase' | 'config'>): string =>
  hashOf([term, phase, config]).slice(0, 16);

/** Newest first. An execution keeps its place, its start and who asked for it. */
export const withAttempt = (known: readonly Attempt[], one: Attempt): Attempt[] => {
  if (!known.some(({ execution }) => execution === one.execution)) {
    return [one, ...known].slice(0, mostAttempts);
  }
  const { move, end } = one;
  return known.map((other) =>
    other.execution === one.execution
      ? { ...other, ...(move && { move }), ...(end && { end }) }
      : other,
  );
};
