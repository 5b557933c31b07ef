import * as z from 'zod';
import { toAlert, type Alert } from '../../adapters/alerts/alert.ts';
import { slackIntervalMs } from '../../adapters/alerts/slack.ts';
import { slackOutbox } from '../../adapters/aws/stores/outbox.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { SlackMessageRef } from '../../core/config/slack-names.ts';
import { tryParseJson } from '../../core/parse.ts';
import { noticeKinds } from '../../core/approvals/notice.ts';
import { executionName, validatorId } from '../../core/safety/ids.ts';
import { isOpen } from '../../core/slack/message.ts';
import type { NoticeEvent } from '../contract.ts';
import { buildDigestMessage, buildNoticeMessage, type NoticeContent } from './announce-text.ts';
import {
  refreshMessages,
  postAndRecord,
  postOnce,
  findExecutionThread,
  toPostFailure,
  type AnnounceDeps,
} from './announce-thread.ts';
import { sendPaced, type Delivery } from './send-paced.ts';
import { buildExecutionUrl } from './slack-update.ts';

/** Posts to Slack what was published to the topic: Baton's notices and CloudWatch alarms. */

type Sns = NoticeEvent['Records'][number]['Sns'];

const alarm = z.looseObject({
  AlarmName: z.string().min(1),
  NewStateValue: z.string(),
  NewStateReason: z.string().default(''),
  AlarmDescription: z.string().nullish(),
});

const parseAlarm = (text: string): NoticeContent | undefined => {
  const parsed = tryParseJson(alarm, text);
  return (
    parsed && {
      subject: `${parsed.NewStateValue}: ${parsed.AlarmName}`,
      text: parsed.AlarmDescription ?? parsed.NewStateReason,
    }
  );
};

/**
 * The thread of the notice's execution. Without an execution, the thread of the validator's open
 * approval request.
 */
const findThread = async (
  subject: { readonly execution: string | undefined; readonly validator: string | undefined },
  deps: AnnounceDeps,
  signal: AbortSignal,
): Promise<SlackMessageRef | undefined> => {
  if (subject.execution !== undefined) return findExecutionThread(subject.execution, deps, signal);
  const validator = validatorId.safeParse(subject.validator).data;
  if (!validator) return undefined;
  const waiting = await deps.approvals
    .waiting(validator, signal)
    .catch(logAndReturn(`Reading the request of ${validator}`, undefined));
  return waiting && isOpen(waiting, { nowMs: deps.clock.epochMs() })
    ? findExecutionThread(waiting.execution, deps, signal)
    : undefined;
};

export interface AnnounceResult {
  readonly posted: number;
  readonly edited: number;
  readonly sentence: string;
}

/** Problems come in bursts, one for each validator, and a channel takes one message a second. */
const postPaced = async (
  sns: Sns,
  deps: AnnounceDeps,
  signal: AbortSignal,
  remainingMs: () => number,
): Promise<AnnounceResult> => {
  const Timestamp = sns.Timestamp ?? new Date(deps.clock.epochMs()).toISOString();
  const alert = toAlert({ ...sns, TopicArn: '', Timestamp }, 'Baton');
  let posted = 0;
  const send = async ({ subject, text }: Alert): Promise<Delivery> => {
    const message = buildDigestMessage({ subject, text });
    const taken = await postAndRecord({ message }, deps, signal);
    if (taken) posted += 1;
    return { taken, how: deps.slack.lastError ?? 'no valid response' };
  };
  const chat = { name: slackOutbox, intervalMs: slackIntervalMs, send, remainingMs };
  const { taken, how } = await sendPaced(deps, { chat, alert }, signal);
  if (!taken) throw toPostFailure(deps, how);
  return { posted, edited: 0, sentence: `${alert.subject}: ${how === 'queued' ? how : 'posted'}.` };
};

export const announceNotice = async (
  sns: Sns,
  deps: AnnounceDeps,
  signal: AbortSignal,
  remainingMs: () => number,
): Promise<AnnounceResult> => {
  const kind = z.enum(noticeKinds).safeParse(sns.MessageAttributes['kind']?.Value).data;
  const execution = executionName.safeParse(sns.MessageAttributes['execution']?.Value).data;
  const validator = sns.MessageAttributes['validator']?.Value;
  if (kind === 'waiting') {
    return { posted: 0, edited: 0, sentence: 'RequestApproval posts open requests.' };
  }
  if (kind === 'ended' && sns.MessageAttributes['over']?.Value === 'true') {
    return { posted: 0, edited: 0, sentence: 'The end of the execution posts its result.' };
  }
  if (kind === 'answered') {
    const edited = execution === undefined ? 0 : await refreshMessages(execution, deps, signal);
    return { posted: 0, edited, sentence: `Answered: ${edited} messages show it.` };
  }
  const thread = await findThread({ execution, validator }, deps, signal);
  if (kind === 'trouble' && execution === undefined && thread === undefined) {
    return postPaced(sns, deps, signal, remainingMs);
  }
  const content = (kind === undefined ? parseAlarm(sns.Message) : undefined) ?? {
    subject: sns.Subject ?? 'Baton',
    text: sns.Message,
  };
  const executionLink =
    execution === undefined
      ? {}
      : { execution: { name: execution, link: buildExecutionUrl(deps.stateMachine, execution) } };
  const outcome = await postOnce(
    {
      execution: execution ?? '',
      dedupeKey: `sns/${sns.MessageId}`,
      message: buildNoticeMessage({ ...content, ...executionLink }),
      thread,
    },
    deps,
    signal,
  );
  return {
    posted: outcome === 'posted' ? 1 : 0,
    edited: 0,
    sentence: `${content.subject.slice(0, 200)}: ${outcomeMessages[outcome]}`,
  };
};

const outcomeMessages = {
  posted: 'posted.',
  duplicate: 'it was posted before.',
};
