import type { Attempt } from '../failover/attempts.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { endWithPeriod, formatDuration } from '../format.ts';
import { downtimeLabel, formatDowntime, getAttemptDowntimeMs } from './downtime.ts';

/** An approver who approves and then attests is recorded twice. */
const formatDeciders = ({ answeredBy, selfApproved }: NonNullable<Attempt['end']>): string =>
  `Decided by ${[...new Set(answeredBy)].join(', ')}${selfApproved ? ' (self-approved)' : ''}.`;

const formatAttemptDowntime = (attempt: Attempt, downMs: number): string =>
  getAttemptDowntimeMs(attempt) === null
    ? `${downtimeLabel} until this attempt ended: ${formatDuration(downMs)}.`
    : formatDowntime(downMs);

/** Describes an attempt: who requested it, who decided, how it ended, and the downtime. */
export const formatAttempt = (attempt: Attempt): string[] => {
  const { askedBy, reason, end, folded } = attempt;
  return [
    endWithPeriod(`Requested by ${getPrincipalName(askedBy)}: ${reason}`),
    ...(end?.answeredBy.length ? [formatDeciders(end)] : []),
    ...(end ? [end.what] : []),
    ...(folded ? [`Earlier retries that ended the same way: ${folded}.`] : []),
    ...(end && end.downMs !== null ? [formatAttemptDowntime(attempt, end.downMs)] : []),
  ];
};
