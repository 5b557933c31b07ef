import { logFailure } from '../../../adapters/os/failure-log.ts';
import { RoundCache, type Chains } from '../../../chains/queries/index.ts';
import type { MissStreak } from '../../../chains/interface/monitor.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import { applyEarlyWarning, mayWarnEarly } from '../../../core/health/verdict-conditions.ts';
import type { Clock } from '../../../core/safety/time.ts';
import type { HealthMonitor } from './health-monitor.ts';
import { findMonitor } from './read-health.ts';

/**
 * On a fast chain, warns of a streak of missed blocks before the verdict does. It runs between the
 * probes and shares no state with them, so it moves neither the verdict nor a failover.
 */

const minIntervalMs = 250;
/** Until the block time is known, or while there is nothing to check. */
const idleIntervalMs = 4_000;

interface EarlyWarningDeps {
  readonly clock: Clock;
  readonly chains: Chains;
  readonly monitor: Pick<HealthMonitor, 'find' | 'updateRecord'>;
}

export const hasEarlyWarning = (config: MonitoredConfig): boolean =>
  findMonitor(config)?.readMissStreak !== undefined;

/** Null if the chain needs no early warning, or no vantage can tell. */
const readStreak = async (
  chains: Chains,
  { config, record: { probe, reading }, round }: ValidatorHealth & { readonly round: RoundCache },
  signal: AbortSignal,
): Promise<MissStreak | null> => {
  const read = findMonitor(config)?.readMissStreak;
  const query = { config, memory: reading?.memory ?? {}, minHead: probe?.head ?? 0 };
  for (const { name } of config.vantages) {
    const endpoint = probe?.vantages[name] && chains.openVantage?.(config, name, signal, round);
    try {
      if (endpoint && read) return await read({ ...query, endpoint });
    } catch (error) {
      if (!signal.aborted) logFailure(`Checking for missed blocks through ${name}`, error);
    }
  }
  return null;
};

/** Never rejects. @param group validators with the same vantages, and so of one chain. */
export const checkMissStreaks = async (
  { clock, chains, monitor }: EarlyWarningDeps,
  group: readonly MonitoredConfig[],
  signal: AbortSignal,
): Promise<{ hasWarned: boolean; nextInMs: number }> => {
  const round = new RoundCache();
  const delaysMs: number[] = [];
  let hasWarned = false;
  for (const config of group) {
    const record = monitor.find(config.id)?.record;
    if (!record || !mayWarnEarly(record)) continue;
    const streak = await readStreak(chains, { config, record, round }, signal);
    if (!streak) break;
    const { missed, nextInMs } = streak;
    delaysMs.push(Math.max(minIntervalMs, nextInMs));
    if (missed === undefined) continue;
    hasWarned = true;
    monitor.updateRecord(config.id, (latest) => applyEarlyWarning(latest, missed, clock.epochMs()));
  }
  return { hasWarned, nextInMs: delaysMs.length > 0 ? Math.min(...delaysMs) : idleIntervalMs };
};
