import * as z from 'zod';
import { topicOutbox } from '../../adapters/aws/stores/outbox.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { buildEndingsDigest } from '../../core/alerts/ending-notice.ts';
import { groupBy, type Group } from '../../core/alerts/plan.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { hashJson } from '../../core/canonical.ts';
import { tryParseJson } from '../../core/parse.ts';
import { dayMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';
import { noteNews, sendAlert, type SenderDeps } from './send-alert.ts';

/**
 * Survey finds a problem again, but not an event, such as a failed switchover or the end of an
 * outage. So a message about an event waits in an outbox until Survey can send it.
 */

export type DeferDeps = SenderDeps & Pick<Deps, 'outbox'>;

const deferredAlert = z.object({
  key: z.string(),
  notice: z.custom<Notice>((value) => typeof value === 'object'),
  news: z.array(z.string()).readonly().optional(),
  /** Those with one cause leave as one message. */
  cause: z.string().optional(),
});
type DeferredAlert = z.infer<typeof deferredAlert>;
const entry = deferredAlert.extend({ deferredMs: z.number() });

/** They must fit into one item. */
const maxDeferred = 100;

/** @returns false if the outbox did not take it. */
export const deferAlert = (
  { clock, outbox }: DeferDeps,
  alert: DeferredAlert,
  signal: AbortSignal,
): Promise<boolean> => {
  const add = async (): Promise<boolean> => {
    const { waiting } = await outbox.read(topicOutbox, signal);
    if (waiting.size >= maxDeferred) throw new RangeError(`${waiting.size} alerts are waiting`);
    const id = hashJson([alert.key, alert.news ?? []]).slice(0, 12);
    const text = JSON.stringify(entry.parse({ ...alert, deferredMs: clock.epochMs() }));
    await outbox.add(topicOutbox, id, text, signal);
    return true;
  };
  return add().catch(logAndReturn(`Deferring the alert ${alert.key}`, false));
};

/** @param sendSignal ends the attempt to send early enough to defer the alert. */
export const sendOrDefer = async (
  deps: DeferDeps,
  alert: DeferredAlert,
  signal: AbortSignal,
  sendSignal = signal,
): Promise<boolean> =>
  (await sendAlert(deps, alert, sendSignal)) || deferAlert(deps, alert, signal);

const sendTogether = async (
  deps: DeferDeps,
  alerts: Group<DeferredAlert>,
  signal: AbortSignal,
): Promise<boolean> => {
  const [first, ...others] = alerts;
  if (others.length === 0) return sendAlert(deps, first, signal);
  const notice = buildEndingsDigest([first.notice, ...others.map((alert) => alert.notice)]);
  if (!(await sendAlert(deps, { key: notice.page, notice }, signal))) return false;
  await Promise.all(alerts.map((alert) => noteNews(deps, alert, signal)));
  return true;
};

/** Whatever cannot be sent for a day is dropped. */
export const sendDeferredAlerts = async (deps: DeferDeps, signal: AbortSignal): Promise<void> => {
  const { clock, outbox } = deps;
  const { waiting } = await outbox.read(topicOutbox, signal);
  const live = [...waiting].flatMap(([id, text]) => {
    const alert = tryParseJson(entry, text);
    return alert && clock.epochMs() - alert.deferredMs < dayMs ? [{ ...alert, id }] : [];
  });
  const ids = [...waiting.keys()].filter((id) => !live.some((alert) => alert.id === id));
  const ordered = live.toSorted((a, b) => a.deferredMs - b.deferredMs);
  for (const alerts of groupBy(ordered, ({ cause, id }) => cause ?? id)) {
    if (await sendTogether(deps, alerts, signal)) ids.push(...alerts.map(({ id }) => id));
  }
  if (ids.length === 0) return;
  await outbox.remove(topicOutbox, { ids, sent: [], sentMs: clock.epochMs() }, signal);
};
