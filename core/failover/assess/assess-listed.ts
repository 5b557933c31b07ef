import { hashJson } from '../../canonical.ts';
import { checkBatchApproval, checkListed, type StoredBatch } from '../../safety/batch-approval.ts';
import { replaceIdsWithNames } from '../../format.ts';
import { assessRequest, type Assessment } from './assess.ts';
import type { AssessInput } from './assess-input.ts';
import type { Override } from '../plan.ts';
import { isLead, type Batch } from '../requests/batch.ts';
import { refuse, toResult, waiveIf, type Precondition } from './check-result.ts';

/** Assesses an execution that was started for one move of a batch. */

export interface BatchState extends StoredBatch {
  readonly batch: Batch;
}

type Proceed = Extract<Assessment, { decision: 'proceed' }>;

const requirement = 'a move of an approved list';

const refuseMove = ({ config }: AssessInput, reason: string): Assessment => {
  const seen = replaceIdsWithNames({ config }, reason);
  const refusal = refuse(
    'NotListed',
    `The list of moves does not cover this move of ${config.id}: ${seen}.`,
    `baton status ${config.id}`,
  );
  const { precondition } = toResult('list', seen, requirement, refusal);
  return { decision: 'refused', ...refusal, gates: [precondition] };
};

const refuseDenied = ({ config: { id } }: AssessInput): Assessment => {
  const message = `An approver denied the failovers of the lost machine that holds ${id}.`;
  const refusal = refuse('Denied', message, `baton failover ${id}`);
  const { precondition } = toResult('list', 'denied', requirement, refusal);
  return { decision: 'refused', ...refusal, gates: [precondition] };
};

/** Binds the plan to the batch. If it `asks`, it requests approval of the whole batch. */
const bindPlan = (assessment: Proceed, { batch, hash }: BatchState, asks: boolean): Proceed => {
  const plan = { ...assessment.plan, batch: { id: batch.id, hash } };
  const waiveApproval = (precondition: Precondition): Precondition =>
    precondition.verdict === 'asks' && !asks
      ? waiveIf('the list was approved', { precondition, refusal: null }).precondition
      : precondition;
  const seen = `${batch.kind} ${batch.id}`;
  return {
    ...assessment,
    plan,
    planHash: hashJson(plan),
    approvalRequired: asks,
    gates: [
      toResult('list', seen, requirement, null).precondition,
      ...assessment.gates.map(waiveApproval),
    ],
  };
};

/** Returns the assessment of the listed move, or the reason why the batch does not cover it. */
const assessMove = (input: AssessInput, state: BatchState): Assessment | string => {
  const { config, lease, request, nowMs } = input;
  const { batch } = state;
  const move = batch.moves.find(({ validator }) => validator === config.id);
  if (!move || !lease) return `the list does not name ${config.id}, or it has no lease`;
  const to = request.to ?? move.to;
  const isPlanned = request.kind === 'switchover';
  // An approval of planned moves approves no power cut. Fence asks for that separately.
  const neighbours = isPlanned ? [] : (input.neighbours ?? []);
  const assessment = assessRequest({ ...input, neighbours, request: { ...request, to } });
  // An outdated list explains a refusal better than its consequences do.
  const wanted = {
    ...request,
    validator: config.id,
    term: lease.term,
    phase: lease.phase,
    holder: lease.holder,
    candidate: to,
    config: input.configHash,
  };
  const plan = assessment.decision === 'proceed' ? assessment.plan : wanted;
  const listed = checkListed(state, plan, nowMs);
  if (!listed.ok) return listed.reason;
  if (assessment.decision === 'refused') return assessment;
  // The request for a list names no override. A limit only demands that somebody decides.
  const isOnList = ({ kind }: Override): boolean =>
    kind === 'limit' && config.policy.mode === 'approve';
  if (assessment.plan.overrides?.every(isOnList) === false) return 'it needs its own approval';
  // A validator that is down, and needs no approval, does not wait for that of the others.
  if (!isPlanned && !assessment.approvalRequired) return assessment;
  const policy = assessment.approvalRequired ? config.policy : null;
  // Only TakeTerm knows whether the requester's own approval counts.
  const approved = checkBatchApproval(state, { policy, singleOperator: true });
  if (approved.ok) return bindPlan(assessment, state, false);
  const mayAsk =
    (!isPlanned || isLead(batch, request.execution)) &&
    batch.policies.length > 0 &&
    (state.record?.state ?? 'pending') === 'pending';
  return mayAsk ? bindPlan(assessment, state, true) : approved.reason;
};

/**
 * A planned move is made as it is listed, or not at all. A failover that the batch does not cover
 * goes on as an ordinary one, because its validator is down, unless approvers denied the batch.
 * @param state undefined if the batch is not stored.
 */
export const assessListedMove = (input: AssessInput, state: BatchState | undefined): Assessment => {
  const listed = state ? assessMove(input, state) : 'there is no such list';
  if (input.request.kind === 'switchover') {
    return typeof listed === 'string' ? refuseMove(input, listed) : listed;
  }
  if (typeof listed !== 'string' && listed.decision === 'proceed') return listed;
  const ordinary = assessRequest(input);
  const wouldAsk = ordinary.decision === 'proceed' && ordinary.approvalRequired;
  return wouldAsk && state?.record?.state === 'denied' ? refuseDenied(input) : ordinary;
};
