import { findNodePower } from '../../core/config/power.ts';
import { findNodeSite } from '../../core/config/site.ts';
import type { CutDecision, CutInput } from '../../core/failover/fencing/power-cut.ts';
import { getRebootWaitMs } from '../../core/failover/fencing/stop-loss.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { ProofSearch } from './proof-search.ts';

/** A slow answer about the instance's type must not delay the cut. */
const typeReadMs = durationMs(2_000);
/** A guard that runs has seen a new term by then. */
const awayMs = 10_000;

/** Undefined if EC2 does not describe the instance. */
const readRebootWaitMs = async ({
  deps,
  config,
  lease: { holder },
  signal,
}: ProofSearch): Promise<number | undefined> => {
  const found = await deps.power.previewStop(holder, {
    signal,
    site: findNodeSite(config, holder),
    getTypeSignal: () => AbortSignal.any([signal, deps.clock.timeout(typeReadMs)]),
  });
  if (found === undefined) return undefined;
  // EC2 shows a rebooting instance as running. In any other state it has lost its data already.
  return found.state === 'running' ? getRebootWaitMs(found.loss) : 0;
};

/**
 * Postpones a cut that is due and would erase local disks. A machine that was only rebooting
 * returns meanwhile, and gives a gentler proof.
 */
export const awaitReboot = async (search: ProofSearch, life: CutInput): Promise<CutDecision> => {
  const { config, lease, report, pass, waitedMs } = search;
  const { progress } = pass;
  if (findNodePower(config, lease.holder)?.kind !== 'ec2') return { action: 'cut' };
  const waitMs = (pass.rebootWaitMs ??= await readRebootWaitMs(search));
  if (waitMs === undefined) return { action: 'wait', reason: 'EC2 did not describe it' };
  if (waitMs === 0) {
    if (progress.rebootEndMs) progress.rebootEndMs = Math.min(progress.rebootEndMs, waitedMs);
    return { action: 'cut' };
  }

  const hasSeenTerm = (report?.floor ?? 0) >= lease.term;
  if (report && !hasSeenTerm && (life.isHolderSilent || waitedMs >= awayMs))
    progress.wasAway = true;
  const hasGentlerProof = life.guard !== null || life.agent !== null;
  if (waitedMs < waitMs && (hasGentlerProof || !hasSeenTerm)) {
    progress.rebootEndMs = waitMs;
    const leftSeconds = Math.ceil((waitMs - waitedMs) / 1_000);
    const reason = `it may be rebooting, and a stop would erase its local disks, so it has ${leftSeconds} s more`;
    return { action: 'wait', reason };
  }
  if (hasSeenTerm && progress.wasAway) {
    delete progress.rebootEndMs;
    return { action: 'spare', reason: 'it is back, and a stop would erase its local disks' };
  }
  progress.rebootEndMs = Math.min(progress.rebootEndMs ?? waitMs, waitedMs);
  return { action: 'cut' };
};
