import type { HttpRequest } from '../../chains/shared/rpc/http.ts';
import { createChains, RoundCache } from '../../chains/queries/index.ts';
import type { MonitoredConfig } from '../../core/config/config.ts';
import { emptyHealthRecord, type HealthRecord } from '../../core/health/record.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { readHealth } from '../../functions/watch/duty-health/read-health.ts';

interface Attempt {
  /** The vantages by name, in their configured order. */
  readonly vantages: Readonly<Record<string, HttpRequest>>;
  readonly nowMs: number;
  readonly record?: HealthRecord;
  readonly isInactive?: boolean;
}

/** Reads duty health once, as the watch does. @returns the new record. */
export const readThrough = async (
  base: MonitoredConfig,
  { vantages, nowMs, record = emptyHealthRecord, isInactive = false }: Attempt,
): Promise<HealthRecord> => {
  const { signal } = new AbortController();
  const clock: Clock = {
    epochMs: () => epochMs(nowMs),
    monotonicMs: () => monotonicMs(nowMs),
    sleep: async () => undefined,
    timeout: () => signal,
  };
  const config = {
    ...base,
    vantages: Object.keys(vantages).map((name) => ({ name, url: `http://${name}.invalid` })),
  };
  const chains = createChains(({ name }) => vantages[name] as HttpRequest);
  const verdict = isInactive ? ('inactive' as const) : undefined;
  const request = { config, record, round: new RoundCache(), verdict };
  return (await readHealth({ chains, clock }, request, signal))(record);
};
