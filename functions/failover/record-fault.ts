import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getChain } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { findHolderFault } from '../../core/failover/fencing/quarantine.ts';
import { nextTerm } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { guardSilenceMs } from '../../core/safety/provider-proof.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs } from '../../core/safety/time.ts';
import { isSameReport } from '../../core/watch/holder-health.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';

const timeoutMs = durationMs(1_500);

/**
 * Records how the holder failed, for Rejoin. Only the report from before the fence shows that: a
 * guard that has relinquished describes a standby. It never fails, because the failover matters more.
 */
export const recordFault = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  move: {
    readonly config: ValidatorConfig;
    readonly plan: Plan;
    readonly lease: Lease;
    readonly reports: readonly (NodeReport | undefined)[];
    /** The last check has seen it sign. */
    readonly isSigning: boolean;
  },
  signal: AbortSignal,
): Promise<void> => {
  const { config, plan, lease, reports, isSigning } = move;
  if (lease.term !== plan.term || lease.phase !== plan.phase) return;
  const report = reports.find((candidate) => candidate?.node === plan.holder);
  const withTimeout = (): AbortSignal => AbortSignal.any([signal, clock.timeout(timeoutMs)]);
  const runsOnlyWithKey = getChain(config).runsOnlyWithKey === true;
  const [silence, attempts] = await Promise.all([
    records.journal
      .readSilence(config.id, homeVantage, withTimeout())
      .catch(logAndReturn("Reading the holder's silence", undefined)),
    runsOnlyWithKey && report?.signing
      ? records.journal
          .readAttempts(config.id, withTimeout())
          .catch(logAndReturn('Reading the attempts', undefined))
      : undefined,
  ]);
  const attempt = attempts?.find(({ execution }) => execution === plan.execution);
  const assessed = attempt?.holderReport;
  // Watch notes a silence only in a fast probe, which a fault of AWS can prevent.
  const isSilentSinceAssess =
    assessed !== undefined &&
    assessed.sequence === report?.sequence &&
    clock.epochMs() - assessed.readMs > guardSilenceMs;
  const fault = findHolderFault(plan, {
    report,
    runsOnlyWithKey,
    isSilent: isSameReport(silence, report) || isSilentSinceAssess,
    mayHaveRecovered: isSigning || attempt?.interrupted === plan.holder,
  });
  if (fault === null) return;
  await records
    .writeQuarantineNotes(
      config.id,
      plan.holder,
      { fault: { ...fault, term: nextTerm(plan.term) } },
      withTimeout(),
    )
    .catch(logAndReturn("Recording the holder's fault", undefined));
};
