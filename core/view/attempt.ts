import type { Attempt } from '../failover/attempts.ts';
import { getPrincipalName } from '../safety/approval.ts';
import { endWithPeriod, formatDuration } from '../format.ts';

/**
 * Describes an attempt: who requested it, who decided, how it ended, and how long the validator was
 * down.
 */
export const formatAttempt = ({ askedBy, reason, end, folded }: Attempt): string[] => [
  endWithPeriod(`Asked by ${getPrincipalName(askedBy)}: ${reason}`),
  ...(end?.answeredBy.length
    ? [`Answered by ${end.answeredBy.join(', ')}${end.selfApproved ? ' (self-approved)' : ''}.`]
    : []),
  ...(end ? [end.what] : []),
  ...(folded ? [`Earlier retries that ended the same way: ${folded}.`] : []),
  ...(end && end.downMs !== null
    ? [`Without a signature by then: ${formatDuration(end.downMs)}.`]
    : []),
];
