import type { SlackSettings } from '../../adapters/aws/secrets/slack-settings.ts';
import { BatonError } from '../../core/errors.ts';
import { findDecisionRefusal } from '../../core/approvals/count-decision.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { SlackInteraction, SlackClick } from '../../core/slack/request.ts';
import type { Deps } from '../middleware/deps.ts';
import { recordDecision } from './record-decision.ts';
import { buildAttestDialog } from './slack-dialog.ts';
import { identifyApprover, requireBatonError, isRefusal, formatFailure } from './slack-approver.ts';
import { updateMessages } from './slack-update.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';

/**
 * Handles a button click in Slack: records the decision under the usual rules, replies to the user,
 * and updates the message.
 */

export type SlackActionDeps = Pick<
  Deps,
  | 'clock'
  | 'records'
  | 'chains'
  | 'approvals'
  | 'decisionSender'
  | 'metrics'
  | 'notify'
  | 'singleOperator'
  | 'slack'
  | 'slackThreads'
  | 'stateMachine'
>;

/** Slack waits three seconds for a response, and the decision is recorded first. */
const replyTimeoutMs = durationMs(1_500);

const recordClick = async (
  click: SlackClick,
  settings: SlackSettings,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<string> => {
  const { record, by } = await identifyApprover(click, settings, deps, signal);
  const answer = click.action === 'deny' ? 'deny' : 'approve';
  // A denial applies to any kind of request. An approval without a statement does not count as an
  // attestation.
  const purpose = answer === 'deny' ? record.purpose : 'approval';
  const { sentence } = await recordDecision(
    {
      by,
      request: { validator: record.validator, purpose, answer, plan: click.plan },
      id: click.approvalId,
    },
    deps,
    signal,
  );
  return sentence;
};

/**
 * Applies the checks for recording an attestation before the user types a statement.
 * @throws BatonError
 */
const requireMayAttest = (
  record: ApprovalRecord,
  by: string,
  click: SlackClick,
  { clock, singleOperator }: SlackActionDeps,
): void => {
  const fix = `baton status ${record.validator}`;
  if (record.purpose !== 'attestation') {
    throw new BatonError(
      'ApprovalUnknown',
      `${record.validator} is not waiting for an attestation`,
      { fix },
    );
  }
  if (record.planHash !== click.plan) {
    throw new BatonError('PlanChanged', 'this message is not about the pending plan', {
      fix,
    });
  }
  const refusal = findDecisionRefusal(
    record,
    { by, answer: 'approve', atMs: clock.epochMs() },
    singleOperator,
  );
  if (refusal) throw new BatonError(refusal.code, refusal.reason, { fix });
};

/** Opens the attestation dialog. Nothing is recorded yet. */
const openDialog = async (
  click: SlackClick,
  settings: SlackSettings,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<string> => {
  const { record, by } = await identifyApprover(click, settings, deps, signal);
  requireMayAttest(record, by, click, deps);
  if (
    await deps.slack.open(
      click.trigger,
      buildAttestDialog(record, click),
      AbortSignal.any([signal, deps.clock.timeout(replyTimeoutMs)]),
    )
  ) {
    return `The dialog for the attestation of ${record.validator} is open for ${by}.`;
  }
  throw new BatonError('ApprovalInvalid', 'the dialog could not be opened', {
    reason: 'ServiceUnreachable',
    fix: `Press Attest again; or type: baton attest ${record.validator}`,
  });
};

/**
 * Updates the clicked message and any duplicates that a retry posted. A failed update does not stop
 * the others.
 */
export const updateAllMessages = async (
  request: SlackInteraction,
  execution: string | undefined,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<void> => {
  const { messages } =
    execution === undefined ? { messages: [] } : await deps.slackThreads.read(execution, signal);
  const others = messages.filter(
    ({ approval, ts }) => approval === request.approvalId && ts !== request.message.ts,
  );
  const at = [request.message, ...others.map(({ channel, ts }) => ({ channel, ts }))];
  await updateMessages({ approval: request.approvalId, at }, deps, signal);
};

/** Best effort, within the remaining time. */
export const tryUpdateMessages = async (
  request: SlackInteraction,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<void> => {
  try {
    const record = await deps.approvals.readForDisplay(request.approvalId, signal);
    if (record !== undefined) await updateAllMessages(request, record.execution, deps, signal);
  } catch (error) {
    // The next click or the next scheduled refresh updates the message.
    logFailure('Updating the Slack message', requireBatonError(error));
  }
};

export const withReplyTimeout = (deps: Pick<Deps, 'clock'>, signal: AbortSignal): AbortSignal =>
  AbortSignal.any([signal, deps.clock.timeout(replyTimeoutMs)]);

/**
 * @throws BatonError if it is unknown whether the decision was recorded. The user is notified and
 * the invocation fails.
 */
export const handleClick = async (
  click: SlackClick,
  settings: SlackSettings,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<string> => {
  let sentence: string;
  let failure: BatonError | undefined;
  try {
    sentence = await (click.action === 'attest' ? openDialog : recordClick)(
      click,
      settings,
      deps,
      signal,
    );
  } catch (error) {
    failure = requireBatonError(error);
    sentence = failure.message;
  }
  const replySignal = withReplyTimeout(deps, signal);
  const changesNothing = failure
    ? failure.code === 'ApproverNotAllowed' || failure.code === 'ApprovalUnknown'
    : click.action === 'attest';
  await Promise.all([
    ...(failure ? [deps.slack.reply(click.responseUrl, formatFailure(failure), replySignal)] : []),
    ...(changesNothing ? [] : [tryUpdateMessages(click, deps, replySignal)]),
  ]);
  if (failure && !isRefusal(failure)) throw failure;
  return sentence;
};
