import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { getScope } from '../../core/alerts/scope.ts';
import type { Sources } from './sources.ts';

/** Sends the end of a request to the destinations that got the request, or else to all. */
export const readRequestScope = async (
  { records }: Pick<Sources, 'records'>,
  { validator, batch }: Pick<ApprovalRecord, 'validator' | 'batch'>,
  signal: AbortSignal,
): Promise<Pick<Notice, 'scope'>> => {
  if (batch) return {};
  const stored = await records
    .readConfig(validator, signal)
    .catch(logAndReturn(`Reading the chain of ${validator}`, undefined));
  return stored ? { scope: getScope(stored.config) } : {};
};
