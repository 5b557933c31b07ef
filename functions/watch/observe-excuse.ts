import { getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getVerifyLimitMs } from '../../core/failover/assess/unsettled.ts';
import { findExcuse, isAboveWatermark } from '../../core/watch/excuse.ts';
import { getOngoingOutage, type Outage } from '../../core/watch/outage.ts';
import type { ProbeVerdict } from './probe-history.ts';
import type { Stored } from './read-stored.ts';
import type { WatchState } from './watch-state.ts';

export type ExcuseFields = Pick<Outage, 'lastSigned' | 'readyingMs' | 'excuse'>;

interface Round {
  readonly config: ValidatorConfig;
  readonly before: WatchState;
  readonly probe: ProbeVerdict;
}

/** Gathers the facts for core/watch/excuse.ts from one round. */
export const observeExcuse = (
  { config, before, probe }: Round,
  { lease, reports }: Stored,
  nowMs: number,
): ExcuseFields => {
  const outage = getOngoingOutage(before.outage?.record);
  const { head, waitsFor } = probe.result;
  const sources = [outage, probe.result, ...Object.values(before.memories)];
  const lastSigned = Math.max(...sources.map((source) => source?.lastSigned ?? 0));
  // A chain that waits for this validator will not pass the watermark by itself.
  if (probe.verdict.state !== 'failing' || !lease || waitsFor !== null) {
    return { lastSigned, ...(outage?.readyingMs && { readyingMs: outage.readyingMs }) };
  }
  const duty = getDutyNumbering(config);
  const excuse = findExcuse({
    outage,
    lease,
    holder: reports[lease.holder],
    hasSigned: isAboveWatermark(lastSigned, lease, duty),
    isBelowWatermark: head !== null && !isAboveWatermark(head, lease, duty),
    signatureMs: getVerifyLimitMs(config, duty),
    nowMs,
  });
  return { lastSigned, ...excuse };
};
