import { BatonError } from '../../core/errors.ts';
import { givesWay } from '../../core/failover/asking.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { isPending } from '../../core/approvals/answer.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import type { ApprovalRecord, WaitingRecord } from '../../core/safety/approval.ts';
import type { Deps } from '../middleware/deps.ts';

export type QuestionNeeds = 'clock' | 'records' | 'approvals' | 'workflow' | 'questions' | 'notify';

/** Each lost race is another question or another answer. */
const maxTries = 12;

/** Closes a question's page and takes its buttons away. */
export const closingNotice = (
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

const mustJoin = async (
  deps: Pick<Deps, QuestionNeeds>,
  plan: Plan,
  open: ApprovalRecord,
  signal: AbortSignal,
): Promise<boolean> => {
  const isLive = isPending(open, deps.clock.epochMs()) || open.state === 'approved';
  if (!isLive || open.execution === plan.execution) return false;
  const attempts = await deps.records.journal.readAttempts(plan.validator, signal).catch(() => []);
  const other = attempts.find(({ execution }) => execution === open.execution);
  if (other?.end || !givesWay(plan, open, other?.move)) return false;
  return deps.workflow.isRunning(open.execution, signal).catch(() => true);
};

/** False when an answer came in between. */
const replace = async (
  deps: Pick<Deps, QuestionNeeds>,
  open: ApprovalRecord,
  by: string,
  signal: AbortSignal,
): Promise<boolean> => {
  if (!isPending(open, deps.clock.epochMs()) && open.state !== 'expired') return true;
  // One that is closed already was closed by a try that got no further.
  if (open.state === 'pending' && !(await deps.approvals.close(open, signal))) return false;
  await Promise.all([
    open.execution === by ? undefined : deps.questions.sendReplaced(open.token, by, signal),
    deps.notify.send(closingNotice(open, `The question of ${by} replaces it.`), signal),
  ]);
  return true;
};

/**
 * Makes this record the validator's one open question.
 * @returns false when this very record was answered before.
 * @throws BatonError QuestionOpen when the plan gives way to the question that is open.
 */
export const openQuestion = async (
  deps: Pick<Deps, QuestionNeeds>,
  plan: Plan,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<boolean> => {
  const { approvals } = deps;
  const fix = `baton status ${plan.validator}`;
  for (let tries = 0; tries < maxTries; tries += 1) {
    const seen = await approvals.newest(plan.validator, signal);
    const open = seen === undefined ? undefined : await approvals.read(seen, signal);
    if (open?.id === record.id) return open.state === 'pending';
    if (open && record.purpose === 'approval' && (await mustJoin(deps, plan, open, signal))) {
      throw new BatonError('QuestionOpen', `${open.execution} is already waiting for an answer`, {
        fix,
      });
    }
    if (!(await approvals.store(record, signal))) return false;
    if (open && !(await replace(deps, open, plan.execution, signal))) continue;
    if (await approvals.point(record, seen, signal)) return true;
  }
  throw new BatonError('LeaseUnreachable', `${maxTries} other questions came in between`, {
    reason: 'WriteContention',
    fix,
  });
};
