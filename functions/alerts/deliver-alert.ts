import type { SentAlert } from '../../adapters/aws/stores/health-records.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import type { ConditionType } from '../../core/config/health.ts';
import {
  getSeverityRank,
  resolveAfterMs,
  type TrackedCondition,
} from '../../core/health/record.ts';
import { maxHealthAgeMs } from '../../core/health/stored.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { PlannedAlert } from '../../core/alerts/health-alerts.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Publishes each health alert once, although two watchers overlap at every hand-over and several
 * shards may watch one chain. A watcher claims the alert's item, publishes, and records that it has.
 * If it dies in between, its claim expires and the notice is repeated instead of lost.
 */

export type DeliveryDeps = Pick<Deps, 'records' | 'clock' | 'notify' | 'randomHex'>;

/** Longer than a publication with all its retries. */
const claimMs = 30_000;
const maxConcurrentReads = 20;
const maxNews = 50;

const neverSent: SentAlert = {
  severity: 'info',
  over: true,
  sentMs: null,
  claimedMs: null,
  validators: [],
  version: 0,
};

/** This condition in the stored records of those validators that have alerted about it. */
const readNotified = async (
  { records }: DeliveryDeps,
  { validators, type }: { validators: readonly ValidatorId[]; type: ConditionType },
  signal: AbortSignal,
): Promise<TrackedCondition[]> => {
  const stored = await mapConcurrently(validators, maxConcurrentReads, (id) =>
    records.health.read(id, signal).catch(logAndReturn(`Reading the health of ${id}`, undefined)),
  );
  return stored
    .flatMap((health) => health?.record.conditions ?? [])
    .filter((condition) => condition.type === type && condition.notified !== undefined);
};

/** An old item suppresses an alert only while a record confirms it, so it never does so for good. */
const isRedundant = async (
  deps: DeliveryDeps,
  { alert, notice, sent }: { alert: PlannedAlert; notice: Notice; sent: SentAlert },
  signal: AbortSignal,
): Promise<boolean> => {
  const { type } = alert;
  const hasNews = alert.news?.some((entry) => !sent.news?.includes(entry)) ?? false;
  if (notice.update) return !hasNews;
  if (sent.sentMs === null) return false;
  if (notice.over) {
    if (sent.over) return true;
    // The watcher of the last validator to recover resolves a shared alert.
    const others = sent.validators.filter((id) => !alert.validators.includes(id));
    const conditions = await readNotified(deps, { validators: others, type }, signal);
    const nowMs = deps.clock.epochMs();
    return conditions.some(({ clearedMs = nowMs }) => nowMs - clearedMs < resolveAfterMs);
  }
  const isWorse = getSeverityRank(notice.severity ?? 'info') > getSeverityRank(sent.severity);
  if (sent.over || isWorse || hasNews) return false;
  if (deps.clock.epochMs() - sent.sentMs < maxHealthAgeMs) return true;
  return (await readNotified(deps, { validators: sent.validators, type }, signal)).length > 0;
};

/** Another shard may have raised the stage of a shared alert. */
const continueStage = (notice: Notice, sent: SentAlert): number => {
  const { stage = 0, over, update } = notice;
  if (sent.over) return stage;
  const sentStage = sent.stage ?? 0;
  const pagesAgain = !over && !update;
  return Math.max(stage, pagesAgain ? sentStage + 1 : sentStage);
};

/** @returns whether operators have the notice. If not, try again later. */
export const deliverAlert = async (
  deps: DeliveryDeps,
  alert: PlannedAlert,
  signal: AbortSignal,
): Promise<boolean> => {
  const { records, clock, notify } = deps;
  const { notice, page } = alert;
  // A duplicate is better than no alert. The record in memory limits it to one per invocation.
  const stored = await records.health
    .readAlert(page, signal)
    .catch(logAndReturn(`Reading the alert ${page}`, null));
  if (stored === null) return notice === null || notify.send(notice, signal);
  const sent = stored ?? neverSent;
  if (sent.claimedMs !== null && clock.epochMs() - sent.claimedMs < claimMs) return false;

  /** Null if the table did not respond. */
  const replace = (before: SentAlert | undefined, after: SentAlert): Promise<boolean | null> =>
    records.health
      .writeAlert(page, { before, after }, signal)
      .catch(logAndReturn(`Recording the alert ${page}`, null));
  const validators = [...new Set([...sent.validators, ...alert.validators])];
  const joined = { ...sent, validators, version: sent.version + 1 };
  if (notice === null || (await isRedundant(deps, { alert, notice, sent }, signal))) {
    const isKnown = notice?.over === true || validators.length === sent.validators.length;
    return isKnown || (await replace(stored, joined)) !== false;
  }

  const claimed = { ...joined, claimedMs: clock.epochMs(), claimedBy: deps.randomHex(8) };
  if ((await replace(stored, claimed)) === false) return false;
  const stage = continueStage(notice, sent);
  const isSent = await notify.send({ ...notice, stage }, signal);
  const { severity = 'info', over = false } = notice;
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
