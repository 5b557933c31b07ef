import { type Attempt, isByWatch, upsertAttempt, watchPrincipal } from '../failover/attempts.ts';
import { isStartedInTerm } from '../failover/execution-names.ts';
import type { Execution } from '../failover/history.ts';
import { listCurrentAttempts, type RetryFacts } from '../failover/assess/retry.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { endClaim, type Lease } from '../safety/lease.ts';

/**
 * Which executions are working on a validator. The journal shows how most of them end. For one that
 * was stopped, timed out or could not reach the table, Watch asks the workflow engine.
 */

/** What the workflow engine last reported about an execution. */
export type ExecutionStatus =
  | { readonly state: 'running' }
  /** `name` is its last state, or how it was stopped. */
  | { readonly state: 'ended'; readonly name: string; readonly atMs: number };

export type ExecutionStatuses = ReadonlyMap<ExecutionName, ExecutionStatus>;

const stoppedNames: Readonly<Record<string, string>> = {
  SUCCEEDED: 'Done',
  FAILED: 'Failed',
  TIMED_OUT: 'TimedOut',
  ABORTED: 'Aborted',
};

/** @param found undefined if the engine does not know the execution, for example after 90 days. */
export const toExecutionStatus = (found: Execution | undefined, nowMs: number): ExecutionStatus => {
  if (!found) return { state: 'ended', name: 'Lost', atMs: nowMs };
  const stopped = stoppedNames[found.status];
  if (stopped === undefined) return { state: 'running' };
  const name = found.status === 'FAILED' ? (found.error ?? stopped) : stopped;
  return { state: 'ended', name: name.slice(0, 40), atMs: found.stoppedMs ?? nowMs };
};

/** True if an execution took the term and it has not been settled. */
export const isUnfinished = ({ phase, claim }: Lease): boolean =>
  phase !== 'HELD' && claim !== endClaim;

export interface ExecutionFacts extends Pick<RetryFacts, 'lease' | 'attempts' | 'history'> {
  /** What this watcher requested and has not yet found in the journal. */
  readonly requested: ExecutionName | null;
  readonly nowMs: number;
}

/** Settle writes the history just after the lease. */
const isSettling = ({ lease, attempts, history }: ExecutionFacts): boolean =>
  attempts.some(({ execution }) => execution === lease.claim) &&
  !history.some(({ execution }) => execution === lease.claim);

/** The longest from a plan, or from its approval deadline, until the term is taken or the end recorded. */
const graceMs = 90_000;

/**
 * The executions without a recorded end that Watch must wait for, unless they turn out to have
 * ended. An operator's move that has not taken a term and waits for no approver is not among them:
 * it may be waiting for a quiet time while the validator is down. Nor is a new term in place, which
 * cannot replace a holder that fails meanwhile.
 */
export const listOpenExecutions = (facts: ExecutionFacts): ExecutionName[] => {
  const { lease, attempts, requested, nowMs } = facts;
  const hasEnded = (name: ExecutionName): boolean =>
    attempts.some(({ execution, end }) => execution === name && end !== undefined);
  const owners = isUnfinished(lease) || isSettling(facts) ? [lease.claim] : [];
  const planned = listCurrentAttempts({ ...facts, outage: { beganMs: -Infinity } }).filter(
    (attempt) =>
      (isByWatch(attempt) || attempt.move?.answerByMs !== undefined) &&
      !(attempt.planned && attempt.move?.to === lease.holder) &&
      isStartedInTerm(attempt.execution, lease.term) &&
      nowMs < (attempt.move?.answerByMs ?? attempt.startedMs) + graceMs,
  );
  const unrecorded =
    requested === null ||
    !isStartedInTerm(requested, lease.term) ||
    attempts.some(({ execution }) => execution === requested)
      ? []
      : [requested];
  return [
    ...new Set([...owners, ...planned.map(({ execution }) => execution), ...unrecorded]),
  ].filter((name) => !hasEnded(name));
};

/** Journal entries for the executions that ended without recording it, oldest first. */
export const listUnrecordedEnds = (
  { lease, attempts }: Pick<ExecutionFacts, 'lease' | 'attempts'>,
  statuses: ExecutionStatuses,
): Attempt[] =>
  [...statuses].flatMap(([execution, status]) => {
    const known = attempts.find((attempt) => attempt.execution === execution);
    if (status.state === 'running' || known?.end) return [];
    const end = {
      name: status.name,
      code: null,
      atMs: status.atMs,
      what: `It ended as ${status.name} and could not record why.`,
      next: `baton explain ${execution}`,
      answeredBy: [],
      downMs: null,
      observed: true,
    };
    const askedBy = execution === lease.claim ? 'unknown' : watchPrincipal;
    return [{ execution, startedMs: status.atMs, askedBy, reason: 'Not recorded.', ...known, end }];
  });

export const addEnds = (
  attempts: readonly Attempt[],
  ends: readonly Attempt[],
): readonly Attempt[] => ends.reduce(upsertAttempt, attempts);
