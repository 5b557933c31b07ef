import type { ValidatorConfig } from '../../core/config/config.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs, elapsedMs, type SteadyMs } from '../../core/safety/time.ts';
import { holderIsDown, type WaitsFor } from '../../core/watch/standstill.ts';
import { calledMs, type Reports } from '../queries/reports.ts';
import type { Deps } from '../middleware/deps.ts';
import type { FreshVerdict } from './probe-vantages.ts';

/**
 * What the watch sees of the holder while the whole chain stands still: the vantages of most chains
 * cannot tell for whom it waits.
 */
export interface HolderSeen {
  readonly report: NodeReport | undefined;
  /** When this report was first seen, on the watcher's steady clock. */
  readonly sinceMs: SteadyMs;
  readonly down: boolean;
}

/** Longer than a holder's guard takes between two reports. */
const silentMs = durationMs(15_000);

export const seeHolder = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  { lease, before }: { readonly lease: Lease; readonly before: HolderSeen | null },
  signal: AbortSignal,
): Promise<HolderSeen> => {
  const nowMs = clock.steadyMs();
  // What cannot be read shows nothing.
  const report = await records
    .readReport(lease.validator, lease.holder, signal)
    .catch(() => undefined);
  const isSame =
    before?.report !== undefined &&
    before.report.node === report?.node &&
    before.report.sequence === report.sequence;
  const sinceMs = isSame ? before.sinceMs : nowMs;
  const silent = elapsedMs(sinceMs, nowMs) >= silentMs;
  return {
    report,
    sinceMs,
    down: holderIsDown({ before: silent ? report : undefined, now: report }),
  };
};

/** Of a holder that is down, for people. */
export const wordOf = ({ report }: HolderSeen): string =>
  report?.distress
    ? `The guard of the recorded active reports: ${report.distress}`
    : 'The guard of the recorded active is silent, or reports that it does not sign.';

/**
 * What the vantages do not show of a chain that has halted, the holder's guard may. It was called,
 * and reports soon if it lives. A validator that is started again and again is up at one moment and
 * down at the next: it is looked at for as long as a guard may take.
 */
export const waitsForOf = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  of: {
    readonly config: ValidatorConfig;
    readonly told: FreshVerdict;
    readonly lease: Lease | undefined;
    readonly reports: Reports;
  },
  signal: AbortSignal,
): Promise<WaitsFor> => {
  const { config, told, lease, reports } = of;
  if (told.state !== 'halted' || told.waitsFor !== null || !lease) return told.waitsFor;
  const startedMs = clock.steadyMs();
  for (;;) {
    const now = await records.readReport(lease.validator, lease.holder, signal);
    if (holderIsDown({ before: undefined, now })) return 'validator';
    if (elapsedMs(startedMs, clock.steadyMs()) >= calledMs(config.timing)) {
      return holderIsDown({ before: reports[lease.holder], now }) ? 'validator' : null;
    }
    await clock.sleep(config.timing.fencePollMs, signal);
  }
};
