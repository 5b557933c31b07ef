import type { SlackMessageAt } from '../../core/config/slack-names.ts';
import { validatorOf } from '../../core/failover/execution-names.ts';
import { isPending } from '../../core/approvals/answer.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { type SlackMessage, slackMessageOf } from '../../core/slack/message.ts';
import { readStanding } from '../queries/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { show, linkOf } from './slack-show.ts';

/**
 * What every part of Announce does: say something once, and edit what is shown about an execution.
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
>;

/** Where the messages of an execution stand; the first is the one that its thread hangs under. */
export const threadOf = async (
  execution: string,
  { slackThreads }: AnnounceDeps,
  signal: AbortSignal,
): Promise<SlackMessageAt | undefined> => {
  const [first] = (await slackThreads.read(execution, signal)).messages;
  return first && { channel: first.channel, ts: first.ts };
};

/**
 * Says it once, however often the event is delivered: whoever claims the mark may say it. What
 * Slack does not take is not said later, unless it is delivered again: it went to the topic too.
 * @param of.execution its name, or empty for what is about none.
 */
export const sayOnce = async (
  of: {
    readonly execution: string;
    readonly mark: string;
    readonly message: SlackMessage;
    readonly under: SlackMessageAt | undefined;
  },
  { slack, slackThreads }: AnnounceDeps,
  signal: AbortSignal,
): Promise<'said' | 'before' | 'lost'> => {
  if (!(await slackThreads.claim(of.execution, of.mark, signal))) return 'before';
  if ((await slack.post(of.message, signal, of.under)) !== null) return 'said';
  await slackThreads.forget(of.execution, of.mark, signal);
  return 'lost';
};

/**
 * Edits every message of an execution that does not yet show how it ended.
 * @returns how many Slack took.
 */
export const refresh = async (
  execution: string,
  deps: AnnounceDeps,
  signal: AbortSignal,
  over = false,
): Promise<number> => {
  const { messages } = await deps.slackThreads.read(execution, signal);
  const validator = validatorId.safeParse(validatorOf(execution)).data;
  const isShown = validator && !over && messages.some(({ closed }) => !closed);
  const standing = isShown ? await readStanding(deps, { validator, execution }, signal) : undefined;
  let edits = 0;
  for (const { approval, channel, ts, closed } of messages) {
    if (closed) continue;
    const edited = await show({ approval, at: [{ channel, ts }], over, standing }, deps, signal);
    if (edited?.taken !== true) continue;
    edits += 1;
    if (!edited.open) await deps.slackThreads.close(execution, ts, signal);
  }
  return edits;
};

/** RequestApproval has given up on Slack by then. */
const postedWithinMs = 20_000;

/** Posts the question of a running execution that Slack did not take when it was asked. */
export const postMissing = async (
  execution: string,
  deps: AnnounceDeps,
  signal: AbortSignal,
): Promise<boolean> => {
  const validator = validatorId.safeParse(validatorOf(execution)).data;
  const id = validator && (await deps.approvals.newest(validator, signal));
  const record = id === undefined ? undefined : await deps.approvals.shown(id, signal);
  const nowMs = deps.clock.epochMs();
  if (record?.execution !== execution || !isPending(record, nowMs)) return false;
  if (nowMs - (record.createdAtMs ?? 0) < postedWithinMs) return false;
  const { messages } = await deps.slackThreads.read(execution, signal);
  if (messages.some(({ approval }) => approval === record.id)) return false;

  const standing = await readStanding(deps, record, signal);
  const link = linkOf(deps.stateMachine, execution);
  const posted = await deps.slack.post(slackMessageOf(record, { nowMs, link, standing }), signal);
  if (posted) await deps.slackThreads.add(execution, { ...posted, approval: record.id }, signal);
  return posted !== null;
};
