import type { PowerCut } from '../../core/failover/fencing/power-on.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';

interface NewCut extends Pick<PowerCut, 'cause' | 'hasStopFailed'> {
  readonly config: ValidatorConfig;
  readonly node: NodeId;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
}

/** Lets Rejoin power the machine on again. Without the record it stays off, which is safe. */
export const recordCut = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  { config, node, lease, report, cause, hasStopFailed = false }: NewCut,
  signal: AbortSignal,
): Promise<void> => {
  if (!config.policy.powerOn && cause === undefined && !hasStopFailed) return;
  const cut: PowerCut = {
    term: lease.term,
    atMs: clock.epochMs(),
    writer: report?.writer,
    failures: 0,
    isClosed: hasStopFailed,
    cause,
    ...(hasStopFailed && { hasStopFailed }),
  };
  await records.machines.writeCut(config.id, node, cut, signal);
};
