import type { Chains } from '../../../chains/queries/index.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { hasDutyHealth } from '../../../core/health/checks.ts';
import { dutySymbols, isActive, isFiring, type HealthRecord } from '../../../core/health/record.ts';
import { durationMs, type Clock, type DurationMs } from '../../../core/safety/time.ts';
import {
  summarizeHealth,
  type HealthSummary,
  type ValidatorHealth,
} from '../../../core/health/summary.ts';
import { formatDuration } from '../../../core/format.ts';
import { evaluateSample } from '../../../core/watch/verdict.ts';
import { Watcher } from './watcher.ts';

/**
 * `baton watch --once`. The first probe proves little: it shows old signatures of a validator that
 * has since died, or of a chain that has halted. So this probes until each verdict is final.
 */

const maxBlindProbes = 3;
/** Long enough for a second attempt to read duty health. */
const maxUnreadMs = 20_000;
/** The first new block may still carry a signature from before the run. */
const minAdvances = 2;

/** Conditions of the validator that hold, but not yet long enough to alert. */
const listPending = ({ conditions }: HealthRecord, nowMs: number): HealthRecord['conditions'] =>
  conditions.filter(
    (condition) =>
      isActive(condition) &&
      !isFiring(condition, nowMs) &&
      condition.type !== 'Unobservable' &&
      condition.type !== 'HealthUnknown',
  );

/** If no duty has fallen due during the run, the last one that the chain recorded counts. */
const hasSigned = ({ config, record: { probe, recent } }: ValidatorHealth): boolean => {
  const sample = probe?.samples.at(-1);
  if (sample) return evaluateSample(sample, config.policy.verdict) === 'signing';
  return recent.endsWith(dutySymbols.done) || recent.endsWith(dutySymbols.partial);
};

const hasReadHealth = ({ config, record }: ValidatorHealth, nowMs: number): boolean =>
  record.reading !== undefined ||
  !hasDutyHealth(config) ||
  record.conditions.some(
    ({ type, sinceMs }) => type === 'HealthUnknown' && nowMs - sinceMs >= maxUnreadMs,
  );

interface Progress {
  head: number | null;
  /** How many probes have seen a higher head than the one before. */
  advances: number;
  blindProbes: number;
  probedAtMs: number | null;
  result?: HealthSummary;
}

const isVerdictFinal = (health: ValidatorHealth, { advances }: Progress): boolean => {
  const { probe } = health.record;
  switch (probe?.state) {
    case 'failing':
    case 'halted':
    case 'inactive':
      return true;
    case 'healthy':
      return hasSigned(health) && advances >= minAdvances;
    default:
      return false;
  }
};

const isFinal = (health: ValidatorHealth, progress: Progress, nowMs: number): boolean => {
  const { record } = health;
  if (progress.blindProbes >= maxBlindProbes) return true;
  if (!hasReadHealth(health, nowMs)) return false;
  const hasProblem = ['warning', 'critical'].includes(summarizeHealth(health, nowMs).level);
  // Where duties are rare, the verdict takes many minutes, and duty health already has the answer.
  const isDutyAwaited = record.probe?.state === 'healthy' && record.probe.samples.length === 0;
  if (hasProblem) return isDutyAwaited || isVerdictFinal(health, progress);
  return listPending(record, nowMs).length === 0 && isVerdictFinal(health, progress);
};

const summarizeFinal = (health: ValidatorHealth, nowMs: number): HealthSummary => {
  const { config, record } = health;
  // The run ends before these would alert. Without them, a known problem would pass as healthy.
  const pending = listPending(record, nowMs);
  const conditions = record.conditions.map((condition) =>
    pending.includes(condition) || condition.type === 'HealthUnknown'
      ? { ...condition, dueMs: 0 }
      : condition,
  );
  return summarizeHealth({ config, record: { ...record, conditions } }, nowMs);
};

/** Long enough to recognize a halt. */
const getDefaultTimeoutMs = (fleet: readonly MonitoredConfig[]): DurationMs =>
  durationMs(Math.max(...fleet.map(({ policy }) => policy.haltAfterMs)) + 60_000);

/** Resolves with each validator's summary. One without a final verdict in time is `unknown`. */
export const watchOnce = async (
  { clock, chains }: { readonly clock: Clock; readonly chains: Chains },
  fleet: readonly MonitoredConfig[],
  timeoutMs = getDefaultTimeoutMs(fleet),
): Promise<HealthSummary[]> => {
  const progress = new Map<string, Progress>();
  const track = ({ config: { id }, record: { probe } }: ValidatorHealth): Progress => {
    const entry = progress.get(id) ?? { head: null, advances: 0, blindProbes: 0, probedAtMs: null };
    progress.set(id, entry);
    if (probe && probe.atMs !== entry.probedAtMs) {
      entry.probedAtMs = probe.atMs;
      if (entry.head !== null && (probe.head ?? 0) > entry.head) entry.advances += 1;
      entry.head = probe.head ?? entry.head;
      entry.blindProbes = probe.head === null ? entry.blindProbes + 1 : 0;
    }
    return entry;
  };
  const finished = new AbortController();
  const watcher = new Watcher({
    clock,
    chains,
    fleet,
    records: new Map(),
    notify: { send: async () => true },
    onRound: ({ validators }) => {
      const nowMs = clock.epochMs();
      for (const health of validators) {
        const entry = track(health);
        if (!entry.result && isFinal(health, entry, nowMs)) {
          entry.result = summarizeFinal(health, nowMs);
        }
      }
      if ([...progress.values()].every(({ result }) => result)) finished.abort();
    },
  });
  const timeout = clock.timeout(timeoutMs);
  timeout.addEventListener('abort', () => finished.abort());
  await watcher.run(finished.signal);

  return watcher.getView().validators.map((health) => {
    const entry = track(health);
    const summary = entry.result ?? summarizeFinal(health, clock.epochMs());
    const isExplained =
      summary.level === 'warning' ||
      summary.level === 'critical' ||
      summary.verdict === 'unobservable';
    if (entry.result || isExplained) return summary;
    const missing = isVerdictFinal(health, entry) ? 'reading of duty health' : 'final verdict';
    const details = `There was no ${missing} within ${formatDuration(timeoutMs)}; try a longer --timeout. ${summary.details ?? ''}`;
    return { ...summary, level: 'unknown', details: details.trim() };
  });
};
