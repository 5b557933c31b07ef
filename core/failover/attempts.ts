import * as z from 'zod';
import { hashJson } from '../canonical.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { executionName, nodeId } from '../safety/ids.ts';
import { toOneLine } from '../safety/text.ts';
import { parseEndCode } from '../compat/legacy-text.ts';
import { isRetry } from './execution-names.ts';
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
  /** Set for a switchover, which counts towards no limit. */
  planned: z.boolean().optional(),
  /** The holder, if its guard reported an interruption when Watch started the execution. */
  interrupted: nodeId.optional(),
  /** The holder's report as Assess read it, after it had woken the guards. */
  holderReport: z.object({ sequence: z.number(), readMs: z.number() }).optional(),
  /** Absent if Assess made no plan. */
  move: z
    .object({
      basis: z.string(),
      to: nodeId,
      lowersFloor: z.boolean(),
      /** Absent if no approval is required. */
      answerByMs: z.number().optional(),
      /** The kinds of the plan's overrides, if nothing else requires the approval. */
      askedFor: z.array(z.string()).optional(),
      /** Set if the fleet was frozen, so that the holder is fenced and no key is released. */
      fencesOnly: z.boolean().optional(),
      /** The earlier move whose holder was never seen signing, and which this plan gives up on. */
      unsettled: z.object({ execution: z.string(), atMs: z.number() }).optional(),
    })
    .optional(),
  /** How many earlier retries ended the same way, and were dropped in favour of this one. */
  folded: z.number().optional(),
  /** Absent while the execution runs, or until Watch notices that it was stopped. */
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
      /** Set if the requester also approved or attested. */
      selfApproved: z.boolean().optional(),
      /** How long no signature had been seen when the execution ended. */
      downMs: z.number().nullable(),
      /** The last reports of the standbys that did not answer Assess's wake-up signal. */
      unanswered: z.array(z.object({ node: nodeId, sequence: z.number() })).optional(),
      /** Set if Watch recorded the end, because the execution could not. */
      observed: z.boolean().optional(),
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

/** The requester of the executions that Watch starts. An operator is always an ARN. */
export const watchPrincipal = 'watch';

export const isByWatch = ({ askedBy }: Attempt): boolean => askedBy === watchPrincipal;

/** The code of a refusal, or else the name of the last state. */
export const getEndReason = ({ end }: Attempt): string =>
  (end?.name === 'Refused' ? parseEndCode(end) : null) ?? end?.name ?? 'Stopped';

/** True if the attempt yielded to another execution, whose outcome counts instead. */
export const hasYielded = ({ end }: Attempt): boolean =>
  end?.name === 'Joined' || end?.name === 'Replaced';

/**
 * An operator who denies their own request only withdraws it. The denial of a lost machine's list
 * reaches a later failover as a refusal.
 */
export const isDenied = ({ end, askedBy }: Attempt): boolean =>
  end?.code === 'Denied' ||
  (end?.name === 'Denied' && end.answeredBy.at(-1) !== getPrincipalName(askedBy));

export const countTries = ({ folded = 0 }: Attempt): number => folded + 1;

/** The endings after which a node may have received the key. */
const endsAfterRelease: readonly string[] = [
  'Done',
  'NotSigning',
  'Reinstated',
  'RejoinFailed',
  'SettleFailed',
  'VerifyFailed',
  'WentBack',
];

const beginsSeries = (attempt: Attempt): boolean =>
  (!isRetry(attempt.execution) && !hasYielded(attempt)) || attempt.end?.name === 'Done';

/** The earlier try in the same series of retries that ended the same way as this retry. */
const findSameEnd = (attempts: readonly Attempt[], execution: string): Attempt | undefined => {
  const index = attempts.findIndex((entry) => entry.execution === execution);
  const retry = attempts[index];
  if (!retry?.end || !isRetry(execution)) return undefined;
  for (const earlier of attempts.slice(index + 1)) {
    if (earlier.end?.name === retry.end.name && getEndReason(earlier) === getEndReason(retry)) {
      return earlier;
    }
    if (beginsSeries(earlier)) break;
  }
  return undefined;
};

/** The execution that began the series of retries to which this one belongs. It may be this one. */
export const findSeriesStart = (attempts: readonly Attempt[], execution: string): string => {
  if (!isRetry(execution)) return execution;
  const index = attempts.findIndex((entry) => entry.execution === execution);
  return attempts.slice(index + 1).find(beginsSeries)?.execution ?? 'unknown';
};

/** A retry that moved no key, and that no operator answered, is worth no entry of its own. */
const isFoldable = ({ execution, move, end }: Attempt): boolean =>
  isRetry(execution) &&
  end?.answeredBy.length === 0 &&
  !endsAfterRelease.includes(end.name) &&
  move?.unsettled === undefined;

/** Keeps one entry for the retries that end alike, so that they evict no other history. */
const foldRetries = (attempts: Attempt[], execution: string): Attempt[] => {
  const earlier = findSameEnd(attempts, execution);
  if (!earlier || !isFoldable(earlier)) return attempts;
  return attempts
    .filter((entry) => entry !== earlier)
    .map((entry) =>
      entry.execution === execution
        ? { ...entry, folded: (entry.folded ?? 0) + countTries(earlier) }
        : entry,
    );
};

/** Watch may notice an end long after it happened, so its entry goes behind those that began later. */
const insertAttempt = (attempts: readonly Attempt[], entry: Attempt): Attempt[] => {
  const index = entry.end?.observed
    ? attempts.findLastIndex(({ startedMs }) => startedMs > entry.startedMs) + 1
    : 0;
  return attempts.toSpliced(index, 0, entry);
};

/**
 * The list is newest first. An update keeps an attempt's position, start time and requester. An end
 * that Watch observed never replaces the one that the execution recorded.
 */
export const upsertAttempt = (attempts: readonly Attempt[], update: Attempt): Attempt[] => {
  const { execution, move, end } = update;
  const known = attempts.find((entry) => entry.execution === execution);
  if (known?.end && end?.observed) return [...attempts];
  const updated = known
    ? attempts.map((entry) =>
        entry === known ? { ...known, ...(move && { move }), ...(end && { end }) } : entry,
      )
    : insertAttempt(attempts, update);
  return evictOldest(foldRetries(updated, execution));
};
