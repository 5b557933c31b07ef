import { getChain, getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { elapsedMs, type Clock } from '../../core/safety/time.ts';
import { followGap, type Gap } from '../../core/watch/gap.ts';
import type { Outage } from '../../core/watch/outage.ts';
import { evaluateSample } from '../../core/watch/verdict.ts';
import type { ProbeVerdict } from './probe-history.ts';

/** Gathers the facts for core/watch/gap.ts from one round. */
export const observeGap = (
  clock: Pick<Clock, 'epochMs' | 'monotonicMs'>,
  { config, probe }: { readonly config: ValidatorConfig; readonly probe: ProbeVerdict },
  outage: Outage,
): Gap | undefined => {
  const { head, lastSigned, stopped, sample, waitsFor } = probe.result;
  const { countsWork, landingBlocks = 0 } = getChain(config);
  // Counters do not say at which height the work ended.
  if (head === null || countsWork) return outage.gap;
  // A fast probe that finds the holder dead and the newest block unsigned leaves no samples.
  const hasMissedNewest = probe.verdict.state === 'failing' && probe.samples.length === 0;
  const check = hasMissedNewest
    ? 'failing'
    : evaluateSample(sample, { ...config.policy.verdict, vantages: 1 });
  const duty = getDutyNumbering(config);
  const heightsPerDuty = duty.kind === 'eip3076' ? duty.slotsPerEpoch : 1;
  const known = Math.max(lastSigned ?? 0, outage.lastSigned ?? 0);
  // A signature that only an earlier round has shown need not be the last one.
  const dueHeight = lastSigned === null ? head : Math.min(head, known + heightsPerDuty);
  return followGap(outage.gap, {
    atMs: clock.epochMs() - Math.round(elapsedMs(probe.probedMs, clock.monotonicMs())),
    head,
    check,
    lastSigned: known,
    stopped: stopped ?? { from: known + 1, to: dueHeight },
    isStalled: check === 'halted' || waitsFor !== null,
    heightsPerDuty,
    landingBlocks,
  });
};
