import { BatonError } from '../../core/errors.ts';
import { yieldsToPending } from '../../core/failover/requests/pending-request.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { isPending } from '../../core/approvals/decision.ts';
import { isAnnounced } from '../../core/approvals/joined.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import type { ApprovalRecord, WaitingRecord } from '../../core/safety/approval.ts';
import { sendOrDefer, type DeferDeps } from '../alerts/deferred-alerts.ts';
import type { Deps } from '../middleware/deps.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { readRequestScope } from '../queries/request-scope.ts';

export type ApprovalRequestDeps = keyof DeferDeps | 'approvals' | 'workflow' | 'taskCanceller';

/** Each lost race means that another request or decision was written in between. */
const maxAttempts = 12;

/** The notice that resolves an approval request's page and removes its buttons. */
export const buildClosingNotice = (
  { id, purpose, validator, execution }: WaitingRecord,
  message: string,
): Notice => ({
  kind: 'answered',
  page: id,
  over: true,
  validator,
  execution,
  subject: `Baton: ${purpose} of ${validator} is closed`,
  message,
});

const mustYield = async (
  deps: Pick<Deps, ApprovalRequestDeps>,
  plan: Plan,
  open: ApprovalRecord,
  signal: AbortSignal,
): Promise<boolean> => {
  const isLive = isPending(open, deps.clock.epochMs()) || open.state === 'approved';
  if (!isLive || open.execution === plan.execution) return false;
  const attempts = await deps.records.journal
    .readAttempts(plan.validator, signal)
    .catch(logAndReturn('Reading the earlier attempts', []));
  const other = attempts.find(({ execution }) => execution === open.execution);
  if (other?.end || !yieldsToPending(plan, open, other?.move)) return false;
  return deps.workflow
    .isRunning(open.execution, signal)
    .catch(logAndReturn(`Checking whether ${open.execution} is running`, true));
};

/** Closes an open request in favour of a new one. Returns false if a decision was written first. */
const replaceRequest = async (
  deps: Pick<Deps, ApprovalRequestDeps>,
  open: ApprovalRecord,
  execution: string,
  signal: AbortSignal,
): Promise<boolean> => {
  if (!isPending(open, deps.clock.epochMs()) && open.state !== 'expired') return true;
  // If it is already closed, an earlier attempt closed it and got no further.
  if (open.state === 'pending' && !(await deps.approvals.close(open, signal))) return false;
  const scope = await readRequestScope(deps, open, signal);
  const message = `The request of ${execution} replaces it.`;
  const notice = { ...buildClosingNotice(open, message), ...scope };
  await Promise.all([
    open.execution === execution
      ? undefined
      : deps.taskCanceller.sendReplaced(open.token, execution, signal),
    isAnnounced(open) && sendOrDefer(deps, { key: open.id, notice }, signal),
  ]);
  return true;
};

/**
 * Makes this record the validator's only open approval request.
 * @returns false if this record has already been decided.
 * @throws BatonError QuestionOpen if the plan must yield to the request that is already open.
 */
export const openApprovalRequest = async (
  deps: Pick<Deps, ApprovalRequestDeps>,
  plan: Plan,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<boolean> => {
  const { approvals } = deps;
  const fix = `baton status ${plan.validator}`;
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const newestId = await approvals.readLatestId(plan.validator, signal);
    const open = newestId === undefined ? undefined : await approvals.read(newestId, signal);
    if (open?.id === record.id) return open.state === 'pending';
    if (open && record.purpose === 'approval' && (await mustYield(deps, plan, open, signal))) {
      throw new BatonError('QuestionOpen', `${open.execution} is already waiting for an answer`, {
        fix,
      });
    }
    if (!(await approvals.store(record, signal))) return false;
    if (open && !(await replaceRequest(deps, open, plan.execution, signal))) continue;
    if (await approvals.setLatest(record, newestId, signal)) return true;
  }
  throw new BatonError(
    'LeaseUnreachable',
    `${maxAttempts} other requests were written at the same time`,
    {
      reason: 'WriteContention',
      fix,
    },
  );
};
