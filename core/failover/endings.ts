import type { Outage } from '../watch/outage.ts';
import { isByWatch, type Attempt } from './attempts.ts';

/** Which executions concern the operator on call. */

/** It succeeded, an operator called it off, or another execution does its work. */
const harmlessEnds: readonly string[] = [
  'Done',
  'Lowered',
  'Cancelled',
  'Withdrawn',
  'Denied',
  'PlanChanged',
  'Joined',
  'Replaced',
  'StaleTerm',
];

/** No move was needed or wanted. */
const harmlessRefusals: readonly string[] = [
  'Recovered',
  'Paused',
  'Watching',
  'Denied',
  'ClaimRunning',
  'CandidateIsHolder',
  'NotQuiet',
];

/** Any ending that is not known to be harmless counts. */
export const isFailure = (
  end: Pick<NonNullable<Attempt['end']>, 'name' | 'code'> | undefined,
): boolean => {
  if (end === undefined || harmlessEnds.includes(end.name)) return false;
  const isRefusal = end.name === 'Refused' || end.name === 'ApprovalInvalid';
  return !(isRefusal && harmlessRefusals.includes(end.code ?? ''));
};

/** The refusals of Assess that page an operator. */
export const pagingRefusals: readonly string[] = [
  'CandidateNotReady',
  'NoCandidate',
  'CircuitBreaker',
  'CoolDown',
  'Unobservable',
  'LeaseMissing',
  'NothingToMove',
  'DryRun',
  'WindowOver',
  'FleetFrozen',
  'TableReplaced',
];

/** The last check has found that no move is needed. */
const quietLastChecks: readonly string[] = ['Recovered', 'ChainHalted'];

interface Ending {
  readonly end: string;
  /** Assess's code. Undefined if the execution's definition is too old to pass it. */
  readonly refusal?: string | null | undefined;
  readonly thrown: { readonly error: string } | null;
  /** The first candidate got the key and did not sign, so the execution went on to another. */
  readonly wentOnward: boolean;
}

/** The state machine's flag `quiet` says the opposite, for the case that Conclude fails. */
export const pagesOperator = ({ end, refusal, thrown, wentOnward }: Ending): boolean => {
  if (end === 'Done') return wentOnward;
  if (end !== 'Refused') return end !== 'ApprovalInvalid' && !harmlessEnds.includes(end);
  if (thrown) return !quietLastChecks.includes(thrown.error);
  return refusal === null || pagingRefusals.includes(refusal ?? '');
};

/** Watch may start an execution shortly before it records the outage, or the loss of a machine. */
const earlyStartMs = 30_000;

/** The failovers that Watch started for this outage. */
export const isStartedFor = (attempt: Attempt, { beganMs }: Outage): boolean =>
  isByWatch(attempt) &&
  attempt.startedMs >= beganMs - earlyStartMs &&
  (attempt.end?.atMs ?? Infinity) >= beganMs;

export const hasFailedDuring = ({ end }: Attempt, { beganMs }: Outage): boolean =>
  isFailure(end) && (end?.atMs ?? -Infinity) >= beganMs;
