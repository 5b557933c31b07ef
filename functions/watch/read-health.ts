import { logFailure } from '../../adapters/os/failure-log.ts';
import type { Chains, RoundCache } from '../../chains/index.ts';
import { monitors } from '../../chains/monitors.ts';
import { describeVantageError } from '../../chains/probe.ts';
import type { MonitoredConfig } from '../../core/config/config.ts';
import type { Condition, DutyKind } from '../../core/health/reading.ts';
import {
  applyConditions,
  applyReading,
  isActive,
  type HealthRecord,
} from '../../core/health/record.ts';
import { toOneLine } from '../../core/safety/text.ts';
import type { Clock } from '../../core/safety/time.ts';

/** Reads a validator's duty health from the first vantage that can report it. */

/** Lost sight is reported by the verdict, and sooner. This covers queries that only duty health needs. */
const unknownAfterMs = 20 * 60_000;
/** After this long, a lower height is accepted: the higher one may have been wrong. */
const maxLagMs = 10 * 60_000;

/**
 * The verdict `inactive` alerts nobody and resolves the alerts of an outage, because duty health is
 * expected to name the cause. This takes its place if it cannot.
 */
const unexplainedAbsence: Condition = {
  severity: 'critical',
  message: 'It is not in the active set, and no vantage shows why. It may be jailed.',
  action:
    'Check its status in a block explorer. Then check that a vantage allows the queries of duty health: see docs/guides/watch.md.',
  forMs: 5 * 60_000,
};

interface HealthRequest {
  readonly config: MonitoredConfig;
  readonly record: HealthRecord;
  readonly round: RoundCache;
  /** The verdict is `inactive`. */
  readonly isInactive: boolean;
}

const findMonitor = ({ chain }: MonitoredConfig): (typeof monitors)[string] | undefined =>
  Object.hasOwn(monitors, chain.kind) ? monitors[chain.kind] : undefined;

/** A chain without a monitor has only the blocks that its probe samples. */
export const getMainDuty = (config: MonitoredConfig): DutyKind =>
  findMonitor(config)?.mainDuty ?? 'block';

/**
 * The vantages are tried in the configured order, so that the validators of a chain share requests.
 * @returns how the result changes the record, which may itself have changed meanwhile.
 */
export const readHealth = async (
  { chains, clock }: { readonly chains: Chains; readonly clock: Clock },
  { config, record, round, isInactive }: HealthRequest,
  signal: AbortSignal,
): Promise<(record: HealthRecord) => HealthRecord> => {
  const monitor = findMonitor(config);
  if (!monitor || !chains.openVantage) return (current) => current;
  const previous = record.reading;
  const open = new Set(record.conditions.filter(isActive).map(({ type }) => type));
  const errors: string[] = [];
  for (const { name: vantage } of config.vantages) {
    const endpoint = chains.openVantage(config, vantage, signal, round);
    if (!endpoint) continue;
    try {
      const query = {
        config,
        endpoint,
        memory: previous?.memory ?? {},
        open,
        duties: record.duties,
        probe: record.probe,
      };
      const reading = await monitor.readHealth({ ...query, nowMs: clock.epochMs() });
      const nowMs = clock.epochMs();
      if (previous && reading.height < previous.height && nowMs - previous.atMs < maxLagMs) {
        throw new Error(
          `it is at ${reading.height}, behind the last reading at ${previous.height}`,
        );
      }
      const isUnexplained = isInactive && reading.status === 'active';
      const conditions = {
        HealthUnknown: isUnexplained ? unexplainedAbsence : null,
        ...reading.conditions,
      };
      const options = { vantage, mainDuty: monitor.mainDuty, nowMs };
      return (current) => applyReading(current, { ...reading, conditions }, options);
    } catch (error) {
      signal.throwIfAborted();
      logFailure(`Reading duty health from ${vantage}`, error);
      errors.push(`${vantage}: ${toOneLine(describeVantageError(error))}`);
    }
  }
  const unreadable = {
    severity: 'warning',
    message: `Its duty health cannot be read (${errors.join('; ')}).`,
    action: 'Check that a vantage allows the queries of duty health: see docs/guides/watch.md.',
    forMs: unknownAfterMs,
  } as const;
  const HealthUnknown =
    isInactive && previous?.status === 'active' ? unexplainedAbsence : unreadable;
  return (current) => {
    const isBlind = current.conditions.some(({ type }) => type === 'Unobservable');
    return isBlind ? current : applyConditions(current, { HealthUnknown }, clock.epochMs());
  };
};
