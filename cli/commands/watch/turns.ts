import type { MonitoredConfig } from '../../../core/config/config.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { getShardKey } from '../../../core/watch/shard.ts';
import type { RoundScheduler } from '../../../functions/watch/duty-health/health-monitor.ts';

/** The longest wait for a turn, so that one validator's slow request cannot hold up the others. */
const getMaxWaitMs = ({ timing }: MonitoredConfig): number => Math.min(1_000, timing.probeMs / 4);

/**
 * Updates the validators of each CometBFT chain one after the other. The first fills the round's
 * cache, and the others then finish without waiting for the network. If all waited at once, their
 * objects would live long enough to need the expensive kind of garbage collection.
 * Validators of other chains start together, because their drivers batch concurrent requests.
 */
export const createTurnScheduler = (clock: Clock): RoundScheduler => {
  const takeTurns: RoundScheduler = async (group, update) => {
    const waiting = group.values();
    const finished = new AbortController();
    const overdue = clock
      .sleep(durationMs(Math.min(...group.map(getMaxWaitMs))), finished.signal)
      .then(
        () => Promise.all([...waiting].map(update)),
        () => undefined,
      );
    for (const config of waiting) await update(config);
    finished.abort();
    await overdue;
  };

  const keys = new WeakMap<MonitoredConfig, string>();
  const getKey = (config: MonitoredConfig): string => {
    const key = keys.get(config) ?? getShardKey(config);
    keys.set(config, key);
    return key;
  };

  return async (due, update) => {
    const groups = Map.groupBy(due, (config) =>
      config.chain.kind === 'cometbft' ? getKey(config) : null,
    );
    await Promise.all(
      [...groups].flatMap(([key, group]) =>
        key === null ? group.map(update) : takeTurns(group, update),
      ),
    );
  };
};
