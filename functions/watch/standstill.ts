import type { ValidatorConfig } from '../../core/config/config.ts';
import { endWithPeriod } from '../../core/format.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { isHolderDown, type WaitsFor } from '../../core/watch/halted-chain.ts';
import { getWakeTimeoutMs, type Reports } from '../queries/reports.ts';
import type { Deps } from '../middleware/deps.ts';
import type { FreshVerdict } from './probe-vantages.ts';

/**
 * What the holder's guard adds where the vantages leave a doubt, such as which validator a halted
 * chain is waiting for.
 */
export interface HolderStatus {
  readonly report: NodeReport | undefined;
  /** When this report was first seen, on the watcher's monotonic clock. */
  readonly sinceMs: MonotonicMs;
  readonly down: boolean;
}

/** Longer than the interval between two reports of a holder's guard. */
const silentMs = durationMs(15_000);

/** A missing or unreadable report is no evidence either way. */
export const trackHolder = (
  report: NodeReport | undefined,
  before: HolderStatus | null,
  nowMs: MonotonicMs,
): HolderStatus => {
  const isSame =
    before?.report !== undefined &&
    before.report.node === report?.node &&
    before.report.sequence === report.sequence;
  const sinceMs = isSame ? before.sinceMs : nowMs;
  const silent = elapsedMs(sinceMs, nowMs) >= silentMs;
  return {
    report,
    sinceMs,
    down: isHolderDown({ before: silent ? report : undefined, now: report }),
  };
};

/** Explains to operators why the holder is considered down. */
export const describeDownHolder = ({ report }: HolderStatus): string =>
  report?.distress
    ? `The guard of the holder reports: ${endWithPeriod(report.distress)}`
    : 'The guard of the holder is silent, or reports that it does not sign.';

/**
 * Determines whom a halted chain is waiting for. If the vantages cannot tell, the holder's guard
 * may: it has been sent a wake-up signal and reports soon if it is alive. A validator in a restart
 * loop alternates between up and down, so the report is polled for as long as a guard may take.
 */
export const findHaltCause = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  options: {
    readonly config: ValidatorConfig;
    readonly verdict: FreshVerdict;
    readonly lease: Lease | undefined;
    readonly reports: Reports;
  },
  signal: AbortSignal,
): Promise<WaitsFor> => {
  const { config, verdict, lease, reports } = options;
  if (verdict.state !== 'halted' || verdict.waitsFor !== null || !lease) return verdict.waitsFor;
  const startedMs = clock.monotonicMs();
  for (;;) {
    const report = await records.readReport(lease.validator, lease.holder, signal);
    if (isHolderDown({ before: undefined, now: report })) return 'validator';
    if (elapsedMs(startedMs, clock.monotonicMs()) >= getWakeTimeoutMs(config.timing)) {
      return isHolderDown({ before: reports[lease.holder], now: report }) ? 'validator' : null;
    }
    await clock.sleep(config.timing.fencePollMs, signal);
  }
};
