import { slackOutbox } from '../../adapters/aws/stores/outbox.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { SlackMessageRef } from '../../core/config/slack-names.ts';
import { parseValidatorFromExecution } from '../../core/failover/execution-names.ts';
import { isPending } from '../../core/approvals/decision.ts';
import { isAnnounced } from '../../core/approvals/joined.ts';
import { BatonError } from '../../core/errors.ts';
import { firstSenderMs } from '../../core/problems/kinds.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { type SlackMessage, buildSlackMessage } from '../../core/slack/message.ts';
import { readStatusLine } from '../queries/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { updateMessages, buildExecutionUrl } from './slack-update.ts';

/**
 * Shared by all parts of Announce: posts a message exactly once, and updates an execution's
 * messages.
 */

export type AnnounceDeps = Pick<
  Deps,
  | 'clock'
  | 'approvals'
  | 'slack'
  | 'slackThreads'
  | 'stateMachine'
  | 'workflow'
  | 'records'
  | 'lease'
  | 'outbox'
  | 'metrics'
>;

/** Failing the invocation makes Lambda retry it, and fires SlackFailing if Slack keeps refusing. */
export const toPostFailure = (
  { slack, metrics }: AnnounceDeps,
  reason = slack.lastError,
): BatonError => {
  metrics.split('RelayFailed', 'slack-app', 1);
  return new BatonError(
    'AlertFailed',
    `Slack did not accept the message: ${reason ?? 'no valid response'}`,
    {
      fix: 'Follow docs/runbooks/SlackFailing.md, then: baton alert-test',
    },
  );
};

/** @returns whether Slack accepted the message, which is also recorded for the heartbeat. */
export const postAndRecord = async (
  {
    message,
    thread,
  }: { readonly message: SlackMessage; readonly thread?: SlackMessageRef | undefined },
  { slack, outbox }: AnnounceDeps,
  signal: AbortSignal,
): Promise<boolean> => {
  const isTaken = (await slack.post(message, signal, thread)) !== null;
  await outbox
    .noteDelivery(slackOutbox, isTaken, signal)
    .catch(logAndReturn('Recording the delivery to Slack', undefined));
  return isTaken;
};

/** The first Slack message of an execution, which is the root of its thread. Never rejects. */
export const findExecutionThread = async (
  execution: string,
  { slackThreads }: AnnounceDeps,
  signal: AbortSignal,
): Promise<SlackMessageRef | undefined> => {
  const thread = await slackThreads
    .read(execution, signal)
    .catch(logAndReturn(`Reading the thread of ${execution}`, undefined));
  const first = thread?.messages[0];
  return first && { channel: first.channel, ts: first.ts };
};

/**
 * Posts a message once, however often the event is delivered: only the invocation that claims the
 * key posts it. Without the table every invocation does, because the message may report just that.
 * @param post.execution the execution name, or empty if the message is not about an execution.
 * @throws BatonError AlertFailed if Slack does not accept it.
 */
export const postOnce = async (
  post: {
    readonly execution: string;
    readonly dedupeKey: string;
    readonly message: SlackMessage;
    readonly thread: SlackMessageRef | undefined;
  },
  deps: AnnounceDeps,
  signal: AbortSignal,
): Promise<'posted' | 'duplicate'> => {
  const { slackThreads } = deps;
  const isFirst = await slackThreads
    .claim(post.execution, post.dedupeKey, signal)
    .catch(logAndReturn('Claiming a Slack message', true));
  if (!isFirst) return 'duplicate';
  if (await postAndRecord(post, deps, signal)) return 'posted';
  await slackThreads.forget(post.execution, post.dedupeKey, signal);
  throw toPostFailure(deps);
};

/**
 * Updates every message of an execution that does not yet show its final state.
 * @returns the number of edits that Slack accepted.
 */
export const refreshMessages = async (
  execution: string,
  deps: AnnounceDeps,
  signal: AbortSignal,
  over = false,
): Promise<number> => {
  const { messages } = await deps.slackThreads.read(execution, signal);
  const validator = validatorId.safeParse(parseValidatorFromExecution(execution)).data;
  const needsStatus = validator && !over && messages.some(({ closed }) => !closed);
  const status = needsStatus
    ? await readStatusLine(deps, { validator, execution }, signal)
    : undefined;
  let edits = 0;
  for (const { approval, channel, ts, closed } of messages) {
    if (closed) continue;
    const edited = await updateMessages(
      { approval, at: [{ channel, ts }], over, status },
      deps,
      signal,
    );
    if (edited?.accepted !== true) continue;
    edits += 1;
    if (!edited.open) await deps.slackThreads.close(execution, ts, signal);
  }
  return edits;
};

/**
 * Posts the approval request of a running execution if Slack did not accept it the first time.
 * @throws BatonError AlertFailed if it still does not.
 */
export const postMissing = async (
  execution: string,
  deps: AnnounceDeps,
  signal: AbortSignal,
): Promise<boolean> => {
  const validator = validatorId.safeParse(parseValidatorFromExecution(execution)).data;
  const id = validator && (await deps.approvals.readLatestId(validator, signal));
  const record = id === undefined ? undefined : await deps.approvals.readForDisplay(id, signal);
  const nowMs = deps.clock.epochMs();
  if (record?.execution !== execution || !isPending(record, nowMs) || !isAnnounced(record))
    return false;
  if (nowMs - (record.createdAtMs ?? 0) < firstSenderMs) return false;
  const { messages } = await deps.slackThreads.read(execution, signal);
  if (messages.some(({ approval }) => approval === record.id)) return false;

  const status = await readStatusLine(deps, record, signal);
  const link = buildExecutionUrl(deps.stateMachine, execution);
  const posted = await deps.slack.post(buildSlackMessage(record, { nowMs, link, status }), signal);
  if (!posted) throw toPostFailure(deps);
  await deps.slackThreads.add(execution, { ...posted, approval: record.id }, signal);
  return true;
};
