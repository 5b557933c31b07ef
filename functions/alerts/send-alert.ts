import { getOpenStage, type SentAlert } from '../../adapters/aws/stores/sent-alerts.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { getSeverityRank } from '../../core/health/record.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * The sender of Watch, Survey and the workflow. It publishes each message once, although two watchers
 * overlap at every hand-over, and several functions may see one cause. It claims the alert's item,
 * publishes, and records that it has. If it dies in between, its claim expires and the message is
 * repeated instead of lost. Only that record shows that operators have been told.
 */

export type SenderDeps = Pick<Deps, 'records' | 'clock' | 'notify' | 'randomHex'>;

/** For an alert whose key is the same every time, and whose validators may be in several shards. */
export interface Membership {
  readonly validators: readonly ValidatorId[];
  /** Whether the record of any of these shows that operators have the alert. */
  isNotified(validators: readonly ValidatorId[]): Promise<boolean>;
  /** Whether the problem of any of these has yet to end. */
  isFiring(validators: readonly ValidatorId[]): Promise<boolean>;
}

export interface OutgoingAlert {
  /** The same for every message about it. */
  readonly key: string;
  readonly vantage?: string;
  /** Null if its members only join it. */
  readonly notice: Notice | null;
  /** What the message reports besides its severity and stage. Each entry is sent once. */
  readonly news?: readonly string[] | undefined;
  /** With this, each further message that pages gets the next stage. */
  readonly members?: Membership;
}

/** Longer than a publication with its wait and all its retries. */
const claimMs = 30_000;
/** An older item suppresses only the news that it lists, so one that is out of date hides nothing else. */
const repeatAfterMs = 5 * 60_000;
const retryDelaysMs = [1_000, 2_000, 4_000].map(durationMs);
const maxNews = 50;

export const neverSent: SentAlert = {
  severity: 'info',
  over: true,
  sentMs: null,
  claimedMs: null,
  validators: [],
  version: 0,
};

export const isClaimed = ({ claimedMs }: SentAlert, nowMs: number): boolean =>
  claimedMs !== null && nowMs - claimedMs < claimMs;

const isRedundant = async (
  { news = [], members }: OutgoingAlert,
  { notice, sent, nowMs }: { notice: Notice; sent: SentAlert; nowMs: number },
): Promise<boolean> => {
  const hasNews = news.some((entry) => !sent.news?.includes(entry));
  if (notice.update) return !hasNews;
  if (!members && news.length > 0 && !hasNews) return true;
  if (sent.sentMs === null) {
    // Without any item, an earlier release may have opened the alert, or a sender without the table.
    const wasNeverSent = !members && sent !== neverSent && sent.claimedBy === undefined;
    return notice.over === true && wasNeverSent;
  }
  const isRecent = nowMs - sent.sentMs < repeatAfterMs;
  const isLaterStage = !members && (notice.stage ?? 0) > (sent.stage ?? 0);
  if (notice.over) {
    if (sent.over) return isRecent && !isLaterStage;
    // The watcher of the last validator to recover resolves a shared alert.
    const others = sent.validators.filter((id) => !members?.validators.includes(id));
    return (await members?.isFiring(others)) ?? false;
  }
  const isWorse = getSeverityRank(notice.severity ?? 'critical') > getSeverityRank(sent.severity);
  if (sent.over || isWorse || isLaterStage || hasNews) return false;
  return isRecent || ((await members?.isNotified(sent.validators)) ?? false);
};

/** Another shard may have raised the stage of a shared alert. */
const continueStage = (notice: Notice, sent: SentAlert): number => {
  const { stage = 0, over, update } = notice;
  if (sent.over) return stage;
  const sentStage = sent.stage ?? 0;
  const pagesAgain = !over && !update;
  return Math.max(stage, pagesAgain ? sentStage + 1 : sentStage);
};

/** A pager then needs no call for the stages that were skipped. */
const withClosedStage = (key: string, notice: Notice, sent: SentAlert | undefined): Notice => {
  const { page, stage = 0, over } = notice;
  if (page !== key || stage === 0 || over) return notice;
  const open = getOpenStage(sent);
  return { ...notice, closes: open >= 0 && open < stage ? [open] : [] };
};

const addNews = (sent: SentAlert, news: readonly string[] = []): SentAlert => ({
  ...sent,
  news: [...new Set([...(sent.news ?? []), ...news])].slice(-maxNews),
});

const markSent = (
  { claimedBy: _, ...sent }: SentAlert,
  { notice, news }: Pick<OutgoingAlert, 'news'> & { readonly notice: Notice },
  sentMs: number,
): SentAlert => {
  const { severity = 'critical', over = false, stage = 0, update } = notice;
  return {
    ...addNews(sent, news),
    ...(!update && { severity, over, stage, sentMs }),
    ...(over && { validators: [], news: [] }),
  };
};

type AlertRef = Pick<OutgoingAlert, 'key' | 'vantage'>;

/** @returns null if the table did not respond. */
export const readSent = (
  { records }: Pick<SenderDeps, 'records'>,
  { key, vantage = homeVantage }: AlertRef,
  signal: AbortSignal,
): Promise<SentAlert | undefined | null> =>
  records.sentAlerts
    .read({ key, vantage }, signal)
    .catch(logAndReturn(`Reading the alert ${key}`, null));

/** @returns false if the item is no longer `before`, and null if the table did not respond. */
export const writeSent = (
  { records }: Pick<SenderDeps, 'records'>,
  { key, vantage = homeVantage }: AlertRef,
  { before, after }: { readonly before: SentAlert | undefined; readonly after: SentAlert },
  signal: AbortSignal,
): Promise<boolean | null> => {
  const version = (before?.version ?? 0) + 1;
  return records.sentAlerts
    .write({ key, vantage }, { before, after: { ...after, version } }, signal)
    .catch(logAndReturn(`Recording the alert ${key}`, null));
};

/** If this fails, a message may be repeated. */
const updateSent = async (
  deps: Pick<SenderDeps, 'records'>,
  alert: AlertRef,
  change: (sent: SentAlert) => SentAlert,
  signal: AbortSignal,
): Promise<void> => {
  const before = await readSent(deps, alert, signal);
  if (before === null) return;
  await writeSent(deps, alert, { before, after: change(before ?? neverSent) }, signal);
};

/** Records news that operators have from another alert. This one stays open or closed, as it is. */
export const noteNews = (
  deps: Pick<SenderDeps, 'records'>,
  alert: Omit<OutgoingAlert, 'notice'>,
  signal: AbortSignal,
): Promise<void> => updateSent(deps, alert, (sent) => addNews(sent, alert.news), signal);

/** @returns whether operators have the message. If not, try again later. */
export const sendAlert = async (
  deps: SenderDeps,
  alert: OutgoingAlert,
  signal: AbortSignal,
): Promise<boolean> => {
  const { clock, notify, randomHex } = deps;
  const { key, notice, news, members } = alert;
  const stored = await readSent(deps, alert, signal);
  // A duplicate is better than no alert.
  if (stored === null) return notice === null || notify.send(notice, signal);
  const sent = stored ?? neverSent;
  const nowMs = clock.epochMs();
  if (isClaimed(sent, nowMs)) return false;

  const replace = (before: SentAlert | undefined, after: SentAlert): Promise<boolean | null> =>
    writeSent(deps, alert, { before, after }, signal);
  const validators = [...new Set([...sent.validators, ...(members?.validators ?? [])])];
  const joined = { ...sent, validators, version: sent.version + 1 };
  if (notice === null || (await isRedundant(alert, { notice, sent, nowMs }))) {
    const isKnown = notice?.over === true || validators.length === sent.validators.length;
    return isKnown || (await replace(stored, joined)) !== false;
  }

  const claimed = { ...joined, claimedMs: clock.epochMs(), claimedBy: randomHex(8) };
  if ((await replace(stored, claimed)) === false) return false;
  const staged = members ? { ...notice, stage: continueStage(notice, sent) } : notice;
  const isSent = await notify.send(withClosedStage(key, staged, sent), signal);
  const released = { ...claimed, claimedMs: null };
  await replace(
    claimed,
    isSent ? markSent(released, { notice: staged, news }, clock.epochMs()) : released,
  );
  return isSent;
};

/**
 * Like `sendAlert`, for a message that nobody else knows of yet. It needs no claim, and so does not
 * wait for the table.
 * @param alert.sent its item, if the caller has read it.
 */
export const sendUnclaimed = async (
  deps: SenderDeps,
  alert: OutgoingAlert & { readonly notice: Notice; readonly sent?: SentAlert | undefined },
  signal: AbortSignal,
): Promise<boolean> => {
  const { clock, notify, randomHex } = deps;
  const isSent = await notify.send(withClosedStage(alert.key, alert.notice, alert.sent), signal);
  const record = (sent: SentAlert): SentAlert =>
    isSent ? markSent(sent, alert, clock.epochMs()) : { ...sent, claimedBy: randomHex(8) };
  await updateSent(deps, alert, record, signal);
  return isSent;
};

/** For a function that has no next round. It outlasts a short fault, and leaves the rest to Survey. */
export const retrySending = async (
  { clock }: Pick<SenderDeps, 'clock'>,
  send: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<boolean> => {
  for (const delayMs of retryDelaysMs) {
    if (await send()) return true;
    await clock.sleep(delayMs, signal).catch(() => undefined);
    if (signal.aborted) return false;
  }
  return send();
};
