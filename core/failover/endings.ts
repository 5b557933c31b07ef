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

/** Watch may start an execution shortly before it records the outage, or the loss of a machine. */
export const earlyStartMs = 30_000;

/** The failovers that Watch started for this outage. */
export const isStartedFor = (attempt: Attempt, { beganMs }: Outage): boolean =>
  isByWatch(attempt) &&
  attempt.startedMs >= beganMs - earlyStartMs &&
  (attempt.end?.atMs ?? Infinity) >= beganMs;

export const hasFailedDuring = ({ end }: Attempt, { beganMs }: Outage): boolean =>
  isFailure(end) && (end?.atMs ?? -Infinity) >= beganMs;
