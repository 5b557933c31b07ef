import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { watchPrincipal } from '../../core/failover/attempts.ts';
import { hasFailedDuring, isStartedFor } from '../../core/failover/endings.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { getOngoingOutage, getOutagePage } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';

type Request = Pick<ApprovalRecord, 'validator' | 'execution' | 'purpose'> & Pick<Plan, 'cause'>;

const readPage = async (
  { records: { journal }, approvals }: Pick<Deps, 'records' | 'approvals'>,
  { validator, execution, purpose, cause }: Request,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const [outage, attempts, previous] = await Promise.all([
    journal.readOutage(validator, homeVantage, signal).then(getOngoingOutage),
    journal.readAttempts(validator, signal),
    approvals.findOpen(validator, signal),
  ]);
  if (!outage) return undefined;
  const own = attempts.find((attempt) => attempt.execution === execution);
  // Assess goes on without its journal entry if the table is slow.
  const isForOutage = own ? isStartedFor(own, outage) : cause.by === watchPrincipal;
  if (!isForOutage) return undefined;
  const isFirst = (previous?.createdAtMs ?? -Infinity) < outage.beganMs;
  const followsApproval =
    purpose === 'attestation' &&
    previous?.purpose === 'approval' &&
    previous.execution === execution;
  const hasFailed = attempts.some((attempt) => hasFailedDuring(attempt, outage));
  return (isFirst || followsApproval) && !hasFailed ? getOutagePage(validator, outage) : undefined;
};

/**
 * The key of the outage's incident, if this request opens or escalates it. Any other request needs a
 * page of its own, because a pager would merge it in silence. Call this before the request is stored.
 */
export const findOutagePage: typeof readPage = (deps, request, signal) =>
  readPage(deps, request, signal).catch(
    logAndReturn(`Reading the outage of ${request.validator}`, undefined),
  );
