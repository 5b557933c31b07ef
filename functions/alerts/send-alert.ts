import type { SentAlert } from '../../adapters/aws/stores/sent-alerts.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { getSeverityRank } from '../../core/health/record.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * The sender of Watch and Survey. It publishes each message once, although two watchers overlap at
 * every hand-over, and several shards and both functions may see one cause. It claims the alert's
 * item, publishes, and records that it has. If it dies in between, its claim expires and the message
 * is repeated instead of lost.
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
/** An older item suppresses nothing by itself, so one that is out of date never does so for good. */
const repeatAfterMs = 5 * 60_000;
const maxNews = 50;

const neverSent: SentAlert = {
  severity: 'info',
  over: true,
  sentMs: null,
  claimedMs: null,
  validators: [],
  version: 0,
};

const isRedundant = async (
  { news = [], members }: OutgoingAlert,
  { notice, sent, nowMs }: { notice: Notice; sent: SentAlert; nowMs: number },
): Promise<boolean> => {
  const hasNews = news.some((entry) => !sent.news?.includes(entry));
  if (notice.update) return !hasNews;
  if (sent.sentMs === null) return false;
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

/** @returns whether operators have the message. If not, try again later. */
export const sendAlert = async (
  { records, clock, notify, randomHex }: SenderDeps,
  alert: OutgoingAlert,
  signal: AbortSignal,
): Promise<boolean> => {
  const { key, vantage = homeVantage, notice, members } = alert;
  // A duplicate is better than no alert.
  const stored = await records.sentAlerts
    .read({ key, vantage }, signal)
    .catch(logAndReturn(`Reading the alert ${key}`, null));
  if (stored === null) return notice === null || notify.send(notice, signal);
  const sent = stored ?? neverSent;
  const nowMs = clock.epochMs();
  if (sent.claimedMs !== null && nowMs - sent.claimedMs < claimMs) return false;

  /** Null if the table did not respond. */
  const replace = (before: SentAlert | undefined, after: SentAlert): Promise<boolean | null> =>
    records.sentAlerts
      .write({ key, vantage }, { before, after }, signal)
      .catch(logAndReturn(`Recording the alert ${key}`, null));
  const validators = [...new Set([...sent.validators, ...(members?.validators ?? [])])];
  const joined = { ...sent, validators, version: sent.version + 1 };
  if (notice === null || (await isRedundant(alert, { notice, sent, nowMs }))) {
    const isKnown = notice?.over === true || validators.length === sent.validators.length;
    return isKnown || (await replace(stored, joined)) !== false;
  }

  const claimed = { ...joined, claimedMs: clock.epochMs(), claimedBy: randomHex(8) };
  if ((await replace(stored, claimed)) === false) return false;
  const staged = members ? { ...notice, stage: continueStage(notice, sent) } : notice;
  const isSent = await notify.send(staged, signal);
  const { severity = 'critical', over = false, stage = 0 } = staged;
  const news = [...(sent.news ?? []), ...(alert.news ?? [])].slice(-maxNews);
  await replace(claimed, {
    ...joined,
    ...(isSent && !notice.update && { severity, over, stage, sentMs: clock.epochMs() }),
    ...(isSent && (over ? { validators: [], news: [] } : { news })),
    claimedMs: null,
    version: claimed.version + 1,
  });
  return isSent;
};
