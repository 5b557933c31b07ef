import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import { executionName, nodeId } from '../safety/ids.ts';
import { toOneLine } from '../safety/text.ts';
import type { Plan } from './plan.ts';

/**
 * A log of a validator's executions, however they ended. Assess records the start and Conclude the
 * end. No release depends on it.
 */

export const maxAttempts = 50;
/** Assess reads denials and unsettled moves from these, so a run of refusals must not evict them. */
const keptPlans = 20;

export const attempt = z.object({
  execution: executionName,
  startedMs: z.number(),
  askedBy: z.string().overwrite(toOneLine),
  reason: z.string().overwrite(toOneLine),
  /** Absent if Assess made no plan. */
  move: z
    .object({
      basis: z.string(),
      to: nodeId,
      lowersFloor: z.boolean(),
      /** Absent if no approval is required. */
      answerByMs: z.number().optional(),
      /** Set if the fleet was frozen, so that the holder is fenced and no key is released. */
      fencesOnly: z.boolean().optional(),
      /** The earlier move whose holder was never seen signing, and which this plan gives up on. */
      unsettled: z.object({ execution: z.string(), atMs: z.number() }).optional(),
    })
    .optional(),
  /** Absent while the execution runs, or if it was stopped. */
  end: z
    .object({
      /** The workflow's last state. */
      name: z.string(),
      /** The code of the refusal or error, or null for none. Absent in older items. */
      code: z.string().nullable().optional(),
      atMs: z.number(),
      what: z.string().overwrite(toOneLine),
      next: z.string(),
      answeredBy: z.array(z.string()),
      /** How long no signature had been seen when the execution ended. */
      downMs: z.number().nullable(),
    })
    .optional(),
});
export type Attempt = z.infer<typeof attempt>;

/** Text in an attempt is truncated, so that all attempts fit in one item. */
export const truncateText = (text: string, maxLength: number): string =>
  text.length > maxLength ? `${text.slice(0, maxLength).toWellFormed()}…` : text;

export const createAttempt = (
  { execution, cause }: Pick<Plan, 'execution' | 'cause'>,
  startedMs: number,
): Attempt => ({
  execution,
  startedMs,
  askedBy: truncateText(cause.by, 300),
  reason: truncateText(cause.reason, 200),
});

/** Hashes the state that a plan assumes. TakeTerm refuses a plan whose basis has changed. */
export const hashPlanBasis = ({
  term,
  phase,
  config,
}: Pick<Plan, 'term' | 'phase' | 'config'>): string => hashJson([term, phase, config]).slice(0, 16);

const evictOldest = (attempts: readonly Attempt[]): Attempt[] => {
  const kept = attempts.filter(({ move }) => move !== undefined).slice(0, keptPlans);
  const others = attempts.filter((entry) => !kept.includes(entry));
  const evicted = others.slice(maxAttempts - kept.length);
  return attempts.filter((entry) => !evicted.includes(entry));
};

/** The list is newest first. An update keeps an attempt's position, start time and requester. */
export const upsertAttempt = (attempts: readonly Attempt[], update: Attempt): Attempt[] => {
  if (!attempts.some(({ execution }) => execution === update.execution)) {
    return evictOldest([update, ...attempts]);
  }
  const { move, end } = update;
  return attempts.map((other) =>
    other.execution === update.execution
      ? { ...other, ...(move && { move }), ...(end && { end }) }
      : other,
  );
};
