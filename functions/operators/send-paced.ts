import * as z from 'zod';
import { alertSeverity, truncate, type Alert } from '../../adapters/alerts/alert.ts';
import { takeBatch } from '../../adapters/alerts/batch.ts';
import { maxChatTextLength } from '../../adapters/alerts/destination.ts';
import type { OutboxState } from '../../adapters/aws/stores/outbox.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { hashJson } from '../../core/canonical.ts';
import { tryParseJson } from '../../core/parse.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';
import { pluralize } from '../../core/format.ts';

/**
 * Sends an alert to a chat within its rate limit. SNS starts one invocation for each alert, so each
 * adds its alert to the chat's outbox, and the one that gets the lock sends them all. The others
 * end at once, and leave the account's concurrency to the failovers.
 *
 * If the sender fails, so does its invocation, and Lambda's retry continues with the outbox.
 */

/** DynamoDB bills each write by the size of the whole item. */
const maxWaiting = 200;
const maxAgeMs = 3_600_000;
/** Time for one more message, and for the writes after it. */
const minRemainingMs = 8_000;

const queued = z.object({
  queuedMs: z.number(),
  at: z.string(),
  over: z.boolean(),
  severity: alertSeverity,
  subject: z.string(),
  text: z.string(),
  key: z.string(),
  links: z.array(z.object({ href: z.string(), text: z.string() })),
});

export interface Delivery {
  readonly taken: boolean;
  readonly how: string;
}

export interface PacedChat {
  /** Identifies its outbox. */
  readonly name: string;
  readonly intervalMs: number;
  /** Never rejects. */
  readonly send: (message: Alert) => Promise<Delivery>;
  readonly remainingMs: () => number;
}

type PacedDeps = Pick<Deps, 'clock' | 'outbox'>;

/** What a sender has read from the outbox, and has not sent yet. */
interface Backlog {
  readonly stack: string;
  alerts: readonly Alert[];
}

const listLive = (
  waiting: OutboxState['waiting'],
  { stack, nowMs }: { readonly stack: string; readonly nowMs: number },
): Alert[] =>
  [...waiting].flatMap(([id, text]): Alert[] => {
    const entry = tryParseJson(queued, text);
    const isLive = entry !== undefined && nowMs - entry.queuedMs < maxAgeMs;
    return isLive ? [{ ...entry, id, stack, kind: 'other' }] : [];
  });

/** Sends as many as fit into one message. Returns the failure, if any. */
const sendBatch = async (chat: PacedChat, backlog: Backlog): Promise<Delivery | undefined> => {
  const batch = takeBatch(backlog.alerts);
  const delivery = batch && (await chat.send(batch.message));
  if (delivery?.taken === false) return delivery;
  backlog.alerts = backlog.alerts.filter((alert) => !batch?.alerts.includes(alert));
  return undefined;
};

/** Other invocations have left their alerts to this one, and must not wait for the table's return. */
const sendBacklog = async (
  { clock }: PacedDeps,
  chat: PacedChat,
  backlog: Backlog,
): Promise<void> => {
  while (backlog.alerts.length > 0 && chat.remainingMs() >= minRemainingMs) {
    await clock.sleep(durationMs(chat.intervalMs));
    if (await sendBatch(chat, backlog)) return;
  }
};

/** Sends until the outbox is empty. Returns the failure that stopped it, if any. */
const drain = async (
  { clock, outbox }: PacedDeps,
  chat: PacedChat,
  backlog: Backlog,
  signal: AbortSignal,
): Promise<Delivery | undefined> => {
  const read = async (): Promise<OutboxState> => {
    const state = await outbox.read(chat.name, signal);
    backlog.alerts = listLive(state.waiting, { stack: backlog.stack, nowMs: clock.epochMs() });
    return state;
  };
  for (let isFirst = true; ; isFirst = false) {
    const { waiting, sent, sentMs } = await read();
    if (waiting.size === 0) return undefined;
    if (!isFirst && chat.remainingMs() < minRemainingMs) {
      return { taken: false, how: `no time was left for ${waiting.size} waiting alerts` };
    }
    const waitMs = Math.min(sentMs + chat.intervalMs - clock.epochMs(), chat.intervalMs);
    // Read again afterwards, because a more urgent alert may arrive meanwhile.
    if (waitMs > 0) await clock.sleep(durationMs(waitMs), signal);
    const current = waitMs > 0 ? (await read()).waiting : waiting;
    const { alerts } = backlog;
    const failure = await sendBatch(chat, backlog);
    if (failure) return failure;
    const done = alerts.filter((alert) => !backlog.alerts.includes(alert)).map(({ id }) => id);
    const expired = [...current.keys()].filter((id) => !alerts.some((alert) => alert.id === id));
    if (expired.length > 0) {
      logFailure(
        `Delivering ${pluralize(expired.length, 'alert')} to ${chat.name}`,
        'they waited for an hour',
      );
    }
    const ids = [...done, ...expired];
    if (ids.length === 0) return undefined;
    const change = { ids, sent: [...sent, ...done].slice(-maxWaiting), sentMs: clock.epochMs() };
    await outbox.remove(chat.name, change, signal);
  }
};

/**
 * Never rejects. Without the outbox the alert is sent at once: a duplicate is better than a loss.
 * @param options.isDelivered the chat no longer needs this alert, but may have others waiting.
 */
export const sendPaced = async (
  deps: PacedDeps,
  options: { readonly chat: PacedChat; readonly alert: Alert; readonly isDelivered?: boolean },
  signal: AbortSignal,
): Promise<Delivery> => {
  const { clock, outbox } = deps;
  const { chat, alert, isDelivered = false } = options;
  const id = hashJson(alert.id).slice(0, 12);
  const backlog: Backlog = { stack: alert.stack, alerts: [] };
  let isSender = false;
  try {
    const { waiting, sent } = await outbox.read(chat.name, signal);
    const isNew = !isDelivered && !sent.includes(id) && !waiting.has(id);
    const isFull = waiting.size >= maxWaiting;
    if (isNew && !isFull) {
      const text = truncate(alert.text, maxChatTextLength);
      const entry = queued.parse({ ...alert, text, queuedMs: clock.epochMs() });
      await outbox.add(chat.name, id, JSON.stringify(entry), signal);
    }
    let how = 'taken';
    // An alert may arrive between the sender's last read and its unlock, so it reads once more.
    do {
      const nowMs = clock.epochMs();
      const lock = { owner: id, nowMs, untilMs: nowMs + chat.remainingMs() };
      if (!(await outbox.lock(chat.name, lock, signal))) {
        how = 'queued';
        break;
      }
      isSender = true;
      const failure = await drain(deps, chat, backlog, signal).finally(() =>
        outbox.unlock(chat.name, id, signal).catch(logAndReturn('Unlocking the outbox', undefined)),
      );
      if (failure) return failure;
    } while ((await outbox.read(chat.name, signal)).waiting.size > 0);
    return isNew && isFull ? await chat.send(alert) : { taken: true, how };
  } catch (error) {
    logFailure(`Using the outbox of ${chat.name}`, error);
    await sendBacklog(deps, chat, backlog);
    // Further alerts may have arrived since its last read, so Lambda must run it again.
    if (isSender) return { taken: false, how: 'the table did not respond' };
    return isDelivered ? { taken: true, how: 'taken before' } : chat.send(alert);
  }
};
