import type { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import { pluralize } from '../../core/format.ts';
import {
  isPending,
  planPrefixLength,
  type DecisionRequest,
} from '../../core/approvals/decision.ts';
import { countDecision, findDecisionRefusal } from '../../core/approvals/count-decision.ts';
import { describeMissingApprovals } from '../../core/approvals/missing.ts';
import {
  type ApprovalRecord,
  type Decision,
  getPrincipalName,
  isSelfApproval,
} from '../../core/safety/approval.ts';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import type { answer } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { readRequestScope } from '../queries/request-scope.ts';
import { findAnnounced, passOnDecisions } from './joined-requests.ts';
import { requireStopped } from './require-stopped.ts';

/**
 * Records one approver's decision with a single conditional write. If it completes the quorum or is
 * a denial, the execution is resumed.
 */

type DecisionResult = z.input<typeof answer.output>;
type DecisionDeps = Pick<
  Deps,
  | 'clock'
  | 'records'
  | 'chains'
  | 'approvals'
  | 'decisionSender'
  | 'metrics'
  | 'notify'
  | 'singleOperator'
>;

/** Slack waits only 3 s for the response. */
const slackNoticeMs = durationMs(800);
/** The function behind the endpoint has 15 s in total. */
const defaultProbeMs = durationMs(10_000);

const requireOpenRecord = async (
  { approvals, clock }: DecisionDeps,
  request: DecisionRequest,
  id: string | undefined,
  signal: AbortSignal,
): Promise<ApprovalRecord> => {
  const record = await approvals.findOpen(request.validator, signal);
  if (record && id !== undefined && record.id !== id) {
    const hint = isPending(record, clock.epochMs())
      ? 'The open request is in a later message. Or run: '
      : '';
    throw new BatonError('ApprovalUnknown', 'this request is closed', {
      fix: `${hint}baton status ${request.validator}`,
    });
  }
  if (record?.purpose !== request.purpose) {
    throw new BatonError(
      'ApprovalUnknown',
      `${request.validator} is not waiting for an ${request.purpose}`,
      {
        fix: `baton status ${request.validator}`,
      },
    );
  }
  if (!record.planHash.startsWith(request.plan)) {
    if (!isPending(record, clock.epochMs())) {
      throw new BatonError(
        'PlanChanged',
        `neither plan ${request.plan} nor any other is waiting for an answer`,
        {
          field: 'plan',
          fix: `baton status ${request.validator}`,
        },
      );
    }
    const plan = record.planHash.slice(0, planPrefixLength);
    throw new BatonError(
      'PlanChanged',
      `plan ${request.plan} is not the pending plan, which is ${plan}`,
      {
        field: 'plan',
        fix: `Read the pending plan (baton status ${request.validator}), then type: baton ${request.answer} ${request.validator} --plan ${plan}`,
      },
    );
  }
  return record;
};

const isClosed = ({ state }: ApprovalRecord): boolean => state === 'approved' || state === 'denied';

/**
 * Returns the record if this same decision by this same approver closed it. In that case only the
 * message to the execution may still be missing.
 */
const findClosingDuplicate = (
  record: ApprovalRecord,
  decision: Decision,
): ApprovalRecord | null => {
  const last = record.decisions.at(-1);
  return isClosed(record) && last?.by === decision.by && last.answer === decision.answer
    ? record
    : null;
};

/**
 * Returns the record if it is still pending and already contains this decision. The earlier
 * response may have been lost, so it is repeated without counting the decision twice.
 */
const findPendingDuplicate = (
  record: ApprovalRecord,
  decision: Decision,
): ApprovalRecord | null => {
  const isSame = (other: Decision): boolean =>
    other.by === decision.by &&
    other.answer === decision.answer &&
    other.statement === decision.statement;
  return record.state === 'pending' && record.decisions.some(isSame) ? record : null;
};

const isSelfApproved = ({ decisions, requester }: ApprovalRecord): boolean =>
  decisions.some((decision) => isSelfApproval(decision, requester));

const describeSubject = ({ purpose, validator, batch }: ApprovalRecord): string => {
  const subject = batch ? `a list of ${pluralize(batch.moves, 'move')}` : validator;
  return `the ${purpose === 'approval' ? 'plan' : purpose} for ${subject}`;
};

/** Who has decided what, and what is still missing. */
const describeDecision = (
  record: ApprovalRecord,
  { by, answer }: Decision,
  counted: number,
): string => {
  const { batch, quorum, state } = record;
  const name = getPrincipalName(by);
  if (answer === 'deny') return `${name} has denied ${describeSubject(record)}.`;
  const verb = isSelfApproved(record) ? 'self-approved' : 'approved';
  const missing =
    batch && state === 'pending' ? describeMissingApprovals(record, batch.policies) : '';
  return `${name} has ${verb} ${describeSubject(record)} (${counted} of ${quorum}). ${missing}`.trimEnd();
};

const resumeExecution = async (
  { decisionSender }: DecisionDeps,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<void> => {
  const approved = record.state === 'approved';
  const approvers = record.decisions.map(({ by }) => by);
  const approvedAs = isSelfApproved(record) ? 'Self-approved' : 'Approved';
  await decisionSender.sendAnswer(
    record.token,
    {
      answer: approved ? 'approved' : 'denied',
      approvalId: record.id,
      by: approvers,
      sentence:
        `${approved ? approvedAs : 'Denied'} by ${approvers.map(getPrincipalName).join(', ')}.`.slice(
          0,
          2_000,
        ),
    },
    signal,
  );
};

/**
 * Notifies the approvers that a decision was made, through whichever channel. The decision is
 * already recorded, so a lost notice changes nothing.
 */
const notifyApprovers = async (
  deps: DecisionDeps,
  record: ApprovalRecord,
  sentence: string,
  signal: AbortSignal,
): Promise<void> => {
  const { validator, execution } = record;
  const subject = `Baton: ${describeSubject(record)} is ${record.state}`;
  await deps.notify.send(
    {
      kind: 'answered',
      ...(await readRequestScope(deps, record, signal)),
      page: record.id,
      over: isClosed(record),
      validator,
      execution,
      subject,
      message: sentence,
    },
    signal,
  );
};

/**
 * Runs the checks that do not need the chain first, so that an unauthorized caller cannot trigger a
 * probe.
 */
const validateAttestation = async (
  deps: DecisionDeps,
  options: {
    readonly record: ApprovalRecord;
    readonly given: Decision;
    readonly probeMs: DurationMs;
  },
  signal: AbortSignal,
): Promise<void> => {
  const { record, given: decision } = options;
  if (record.purpose !== 'attestation' || decision.answer !== 'approve') return;
  const result = countDecision(record, decision, deps.singleOperator);
  if (result.outcome === 'refused') {
    // If this approver may respond at all, a different statement may be accepted.
    const next =
      findDecisionRefusal(record, decision, deps.singleOperator) === null ? 'attest' : 'status';
    throw new BatonError(result.code, result.reason, { fix: `baton ${next} ${record.validator}` });
  }
  await requireStopped(
    deps,
    { record, statement: decision.statement ?? '', probeMs: options.probeMs },
    signal,
  );
};

/**
 * A list of moves may have been cancelled before its request was withdrawn.
 * @throws BatonError ApprovalExpired.
 */
const requireBatchInForce = async (
  { records }: DecisionDeps,
  { batch }: ApprovalRecord,
  { answer }: Decision,
  signal: AbortSignal,
): Promise<void> => {
  if (!batch || answer !== 'approve') return;
  if (await records.batches.readEnd(batch.id, signal)) {
    throw new BatonError('ApprovalExpired', 'the list of moves has ended, so nothing would move', {
      fix: 'baton status',
    });
  }
};

/**
 * @param options.by the caller, as identified by whatever verified the signature.
 * @param options.id the record that this decision is for. If absent, the pending one.
 * @param options.probeMs how long the chain may be probed before an attestation is accepted.
 * @param options.noticeMs the time for the notice, which resolves the request's page.
 */
export const recordDecision = async (
  options: {
    by: string;
    request: DecisionRequest;
    id?: string;
    probeMs?: DurationMs;
    noticeMs?: DurationMs;
  },
  deps: DecisionDeps,
  signal: AbortSignal,
): Promise<DecisionResult> => {
  const { by, request, noticeMs = slackNoticeMs } = options;
  const addressed = await requireOpenRecord(deps, request, options.id, signal);
  const record = await findAnnounced(deps, addressed, signal);
  const decision: Decision = {
    by,
    answer: request.answer,
    atMs: deps.clock.epochMs(),
    ...(request.statement === undefined ? {} : { statement: request.statement }),
  };
  const duplicate =
    findClosingDuplicate(record, decision) ?? findPendingDuplicate(record, decision);
  if (duplicate === null) {
    await requireBatchInForce(deps, record, decision, signal);
    await validateAttestation(
      deps,
      { record, given: decision, probeMs: options.probeMs ?? defaultProbeMs },
      signal,
    );
  }
  // Probing took time, and a decision counts as of the moment it is written.
  const stored =
    duplicate ??
    (await deps.approvals.decide(
      record.id,
      { ...decision, atMs: deps.clock.epochMs() },
      signal,
      deps.singleOperator,
    ));
  const counted = stored.decisions.filter(({ answer }) => answer === 'approve').length;
  const sentence = describeDecision(stored, decision, counted).slice(0, 2_000);
  const resume = (token: string): Promise<void> =>
    resumeExecution(deps, { ...stored, token }, signal);
  const noticeSignal = AbortSignal.any([signal, deps.clock.timeout(noticeMs)]);
  const notification = Promise.all([
    duplicate === null ? notifyApprovers(deps, stored, sentence, noticeSignal) : undefined,
    passOnDecisions(deps, { announced: stored, resume }, signal),
  ]);
  if (isClosed(stored)) {
    // Only a metric: the wall clocks of two machines may differ slightly.
    if (duplicate === null && stored.createdAtMs !== undefined) {
      deps.metrics.add('ApprovalWaitMs', Math.max(0, decision.atMs - stored.createdAtMs));
    }
    // The decision stays recorded even if the execution cannot be reached.
    await resumeExecution(deps, stored, signal)
      .catch((error: unknown) => {
        // The first delivery of this decision already completed the task.
        const isRepeated =
          duplicate !== null && error instanceof BatonError && error.code === 'ApprovalExpired';
        if (!isRepeated) throw error;
      })
      .finally(() => notification);
  }
  await notification;
  return {
    state: stored.state,
    counted,
    quorum: stored.quorum,
    execution: addressed.execution,
    validator: addressed.validator,
    sentence,
  };
};
