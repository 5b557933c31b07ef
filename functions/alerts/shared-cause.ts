import type { Notice } from '../../core/approvals/notice.ts';
import { hashJson } from '../../core/canonical.ts';
import {
  isClaimed,
  neverSent,
  readSent,
  sendAlert,
  writeSent,
  type OutgoingAlert,
  type SenderDeps,
} from './send-alert.ts';

/**
 * One cause may strike many validators or machines at once, and each has an alert of its own. Only
 * the first of those pages at once. The others are folded, and Survey reports them in one page.
 */

export interface CausedAlert extends OutgoingAlert {
  readonly notice: Notice;
  readonly cause: string;
  /** What it is about. The alerts of one subject never fold each other. */
  readonly subject: string;
}

/** `folded`: it was not sent, because operators have just been paged about its cause. */
export type Delivery = 'sent' | 'folded' | 'failed';

/** The cause of the pages which report that many validators are down, before any failover has ended. */
export const manyDown = 'many down';

/** Survey sends its page within this time. */
const foldMs = 2 * 60_000;

/** The cause has an item like that of an alert, whose only news is the first subject. */
export const sendUnlessFolded = async (
  deps: SenderDeps,
  alert: CausedAlert,
  signal: AbortSignal,
): Promise<Delivery> => {
  const { clock, randomHex } = deps;
  const send = async (): Promise<Delivery> =>
    (await sendAlert(deps, alert, signal)) ? 'sent' : 'failed';
  const item = { ...alert, key: hashJson(['cause', alert.cause]).slice(0, 32) };
  const before = await readSent(deps, item, signal);
  if (before === null) return send();
  const nowMs = clock.epochMs();
  const isPaged = nowMs - (before?.sentMs ?? -Infinity) < foldMs;
  if (before && (isPaged || isClaimed(before, nowMs))) {
    if (before.news?.includes(alert.subject)) return send();
    return isPaged ? 'folded' : 'failed';
  }

  const version = (before?.version ?? 0) + 1;
  const released = { ...neverSent, news: [alert.subject], version };
  const claimed = { ...released, claimedMs: nowMs, claimedBy: randomHex(8) };
  if ((await writeSent(deps, item, { before, after: claimed }, signal)) === false) return 'failed';
  const delivery = await send();
  const after = { ...released, sentMs: delivery === 'sent' ? clock.epochMs() : null };
  await writeSent(deps, item, { before: claimed, after }, signal);
  return delivery;
};
