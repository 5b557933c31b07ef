import { createHash } from 'node:crypto';
import type { z } from 'zod';
import { isAnnounced } from '../../core/approvals/joined.ts';
import { pluralize } from '../../core/format.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { hashJson } from '../../core/canonical.ts';
import { nodeLabel, type ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import type { Incident } from '../../core/failover/incident.ts';
import { describeLoweringRisk } from '../../core/failover/lower-floor.ts';
import { describeSharing } from '../../core/failover/neighbours.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { noToken, type ApprovalRecord } from '../../core/safety/approval.ts';
import { buildSlackMessage } from '../../core/slack/message.ts';
import { describeBatch } from '../../core/view/batch.ts';
import { describePendingRequest } from '../../core/view/pending-request.ts';
import { getNodeName } from '../../core/view/format.ts';
import { falseAttestationWarning } from '../../core/watch/still-signing.ts';
import { readMissedDuties } from '../queries/missed-duties.ts';
import { describeLoss, formatIncidentTitle } from '../../core/view/incident.ts';
import { findLostMachine } from '../queries/incident.ts';
import { readStatusLine } from '../queries/snapshot.ts';
import { requireConfig } from '../queries/validator.ts';
import { requestApproval as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { recordBaselineProbe } from '../operators/require-stopped.ts';
import { buildExecutionUrl } from '../operators/slack-update.ts';
import { prepareBatchRequest } from './batch-approval.ts';
import { electRequest, readPowerOffNotice } from './incident-request.ts';
import { openApprovalRequest, type ApprovalRequestDeps } from './open-approval.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

const maxSentenceLength = 2_000;

const describeNeighbours = (config: ValidatorConfig, plan: Plan): string | undefined =>
  plan.neighbours && describeSharing(getNodeName({ config }, plan.holder), plan.neighbours);

/**
 * The text that approvers read, without the command to respond with.
 * @param missed what a planned move may miss.
 */
const describeRequest = (
  config: ValidatorConfig,
  input: z.output<typeof contract.input>,
  missed: string | null,
): string => {
  const { plan } = input;
  if (input.purpose === 'attestation') {
    const node = nodeLabel(config, input.node);
    return `Nothing proves that ${node} cannot sign for ${plan.validator}. State what you did so that it cannot.`;
  }
  if (input.purpose === 'power') {
    const node = getNodeName({ config }, input.node);
    return `${describeSharing(node, input.neighbours)} Cut it anyway? Nothing else proves that ${node} cannot sign for ${plan.validator}.`;
  }
  const holder = getNodeName({ config }, plan.holder);
  const sharing = plan.neighbours ? `${describeSharing(holder, plan.neighbours)} ` : '';
  const reason = `${sharing}${missed === null ? '' : `${missed} `}Why: ${plan.cause.reason}`;
  if (plan.lower) {
    return `Let ${holder} sign for ${plan.validator} from a lower floor. ${describeLoweringRisk(plan.lower)} ${reason}`;
  }
  if (plan.candidate === plan.holder) {
    return `Give ${holder} a new term for ${plan.validator}. ${reason}`;
  }
  return `Stop ${holder}, then let ${getNodeName({ config }, plan.candidate)} sign for ${plan.validator}. ${reason}`;
};

/**
 * The fields that depend on what is requested. The id is derived from the input, so a retry of the
 * same task finds its own record.
 */
const identifyRequest = (
  input: z.output<typeof contract.input>,
): Pick<
  ApprovalRecord,
  'id' | 'purpose' | 'planHash' | 'token' | 'term' | 'node' | 'neighbours'
> => {
  if (input.purpose === 'power') {
    const { term, node, neighbours } = input;
    // A hash of its own, so that a late `baton approve` of the plan does not approve the cut.
    const planHash = hashJson([input.planHash, term, neighbours]);
    const id = planHash.slice(0, 32);
    return { id, purpose: 'approval', planHash, token: noToken, term, node, neighbours };
  }
  const { purpose, planHash, token, plan } = input;
  const id = createHash('sha256').update(`${purpose}/${token}`).digest('hex').slice(0, 32);
  return input.purpose === 'attestation'
    ? { id, purpose, planHash, token, term: input.term, node: input.node }
    : { id, purpose, planHash, token, ...(plan.neighbours && { neighbours: plan.neighbours }) };
};

type RequestDeps =
  ApprovalRequestDeps | 'lease' | 'chains' | 'slack' | 'slackThreads' | 'stateMachine';

/** @throws BatonError ApproverNotAllowed or ApprovalInvalid. */
const buildRecord = async (
  deps: Pick<Deps, RequestDeps>,
  {
    config,
    input,
    seconds,
  }: { config: ValidatorConfig; input: z.output<typeof contract.input>; seconds: number },
  signal: AbortSignal,
): Promise<ApprovalRecord> => {
  const { plan } = input;
  const identity = identifyRequest(input);
  const { purpose } = identity;
  const listed =
    input.purpose === 'approval' ? await prepareBatchRequest(deps, plan, signal) : undefined;
  const { approvers, quorum } =
    listed?.fields ?? (purpose === 'approval' ? plan.approval : config.policy);
  if (approvers.length === 0) {
    throw new BatonError(
      'ApproverNotAllowed',
      `${plan.validator} has no approver who could give the ${purpose}`,
      {
        field: 'policy.approvers',
        fix: 'Add approvers to validators.yaml and apply it.',
      },
    );
  }
  const isPlanned = input.purpose === 'approval' && plan.kind === 'switchover' && !listed;
  const missed = isPlanned ? await readMissedDuties(deps, config, signal) : null;
  const powerOff =
    listed?.batch.kind === 'lost-machine'
      ? await readPowerOffNotice(deps, { config, plan, batch: listed.batch }, signal)
      : undefined;
  const description = listed
    ? describeBatch(listed.batch, {
        maxLength: maxSentenceLength,
        validator: plan.validator,
        warning: powerOff?.warning ?? describeNeighbours(config, plan),
      })
    : describeRequest(config, input, missed);
  const nowMs = deps.clock.epochMs();
  return {
    ...identity,
    ...(powerOff && { neighbours: powerOff.neighbours }),
    validator: plan.validator,
    execution: plan.execution,
    requester: plan.cause.by,
    approvers: [...approvers],
    quorum,
    ...(listed && { batch: listed.fields.batch }),
    state: 'pending',
    decisions: [],
    createdAtMs: nowMs,
    expiresAtMs: nowMs + seconds * 1_000,
    accepts: plan.accepts,
    sentence: description.slice(0, maxSentenceLength),
    version: 1,
  };
};

/** The request of a lost machine is also the page about that machine. */
const addressNotice = (
  { id, purpose, validator, batch }: ApprovalRecord,
  incident: Incident | undefined,
): Pick<Notice, 'subject' | 'page' | 'severity'> => {
  if (incident) {
    const subject = `Baton: ${purpose} needed, ${formatIncidentTitle(incident)}`;
    return { subject, page: incident.page, severity: 'critical' };
  }
  const moved = batch ? `a list of ${pluralize(batch.moves, 'move')}` : validator;
  return { subject: `Baton: ${purpose} needed for ${moved}`, page: id };
};

/** Stores the approval request and notifies the approvers. */
export const requestApproval: Task<typeof contract, RequestDeps> = async (input, deps, signal) => {
  const { plan } = input;
  const { config } = await requireConfig(deps, plan.validator, signal);
  const seconds =
    input.purpose === 'power' ? Math.ceil(config.policy.approvalMs / 1_000) : input.seconds;
  const [own, incident] = await Promise.all([
    buildRecord(deps, { config, input, seconds }, signal),
    plan.cause.kind === 'operator' ? undefined : findLostMachine(deps, config, plan.holder, signal),
  ]);
  const isShared = incident && (own.batch !== undefined || input.purpose === 'power');
  const record = isShared ? await electRequest(deps, { incident, record: own }, signal) : own;
  if (!record)
    return { approvalId: own.id, sentence: 'Approvers have been asked about this cut already.' };
  const { id, purpose } = record;
  const [isOpen, status] = await Promise.all([
    openApprovalRequest(deps, plan, record, signal),
    readStatusLine(deps, plan, signal),
  ]);
  if (!isOpen) return { approvalId: id, sentence: `This ${purpose} is closed already.` };
  if (!isAnnounced(record)) {
    return {
      approvalId: id,
      sentence: `Waiting up to ${seconds} s for the approval of the whole machine.`,
    };
  }
  if (record.batch) await deps.records.batches.setApprovalId(record.batch.id, id, signal);

  // The time left is rounded down, so a later reading would show 15 minutes as 14.
  const nowMs = record.createdAtMs ?? deps.clock.epochMs();
  const { sentence, deadline, command, deny } = describePendingRequest({ config }, record, nowMs);
  const lines = [
    incident && !record.batch ? describeLoss(incident) : undefined,
    status,
    sentence,
    purpose === 'attestation' && falseAttestationWarning,
    deadline,
    `Next: ${command}   (or: ${deny})`,
    'Runbook: docs/runbooks/ApprovalWaiting.md',
  ];
  const notice = {
    kind: 'waiting' as const,
    validator: plan.validator,
    execution: plan.execution,
    ...addressNotice(record, incident),
    message: lines.filter(Boolean).join('\n'),
  };
  const message = buildSlackMessage(record, {
    nowMs,
    status,
    link: buildExecutionUrl(deps.stateMachine, record.execution),
  });
  const [sent, posted] = await Promise.all([
    deps.notify.send(notice, signal),
    deps.slack.post(message, signal),
    purpose === 'attestation' ? recordBaselineProbe(deps, record, signal) : undefined,
  ]);
  // The request is already stored and announced. If this write fails, a button click still
  // identifies its own message.
  if (posted) {
    await deps.slackThreads
      .add(plan.execution, { ...posted, approval: id }, signal)
      .catch(logAndReturn('Storing the location of the Slack message', undefined));
  }
  return {
    approvalId: id,
    sentence: `Waiting up to ${seconds} s for the ${purpose}${sent || posted ? '' : '; the message could not be sent'}.`,
  };
};

export const handler = createHandler(
  { name: 'RequestApproval', ...contract, warm: 'config' },
  requestApproval,
  {
    clock: make.clock,
    records: make.records,
    chains: make.chains,
    lease: make.lease,
    workflow: make.workflow,
    taskCanceller: make.taskCanceller,
    approvals: make.approvals,
    notify: make.notify,
    slack: make.slack,
    slackThreads: make.slackThreads,
    stateMachine: make.stateMachine,
    metrics: make.metrics,
  },
);
