import type { Observed } from '../../core/reconcile/decide.ts';
import { getOngoingOutage, type Outage } from '../../core/watch/outage.ts';
import {
  describeProbation,
  findProbationEndMs,
  followProbation,
  type ProbationRound,
} from '../../core/watch/probation.ts';
import { evaluateSample, isOutOfSight } from '../../core/watch/verdict.ts';
import type { ProbeVerdict } from './probe-history.ts';

/** Applies core/watch/probation.ts to the rounds of Watch. */

/** A validator stays suspect until its probation ends, so all that waits for its recovery waits on. */
export const holdVerdict = (
  probe: ProbeVerdict,
  outage: Outage | undefined,
  nowMs: number,
): ProbeVerdict => {
  const endMs = findProbationEndMs(getOngoingOutage(outage)?.probation, nowMs);
  if (probe.verdict.state !== 'healthy' || endMs === null) return probe;
  return { ...probe, verdict: { state: 'suspect', sentence: describeProbation(endMs) } };
};

const getState = ({
  config,
  verdict,
  samples,
  paused,
  excuse,
}: Observed): ProbationRound['state'] => {
  if (verdict === 'healthy' || verdict === 'inactive') return 'healthy';
  // Planned work is no outage that could return.
  if (paused || excuse) return 'unsure';
  const rule = config.policy.verdict;
  if (verdict === 'failing' || verdict === 'halted' || isOutOfSight(samples, rule)) return 'down';
  const last = samples.at(-1);
  return last && evaluateSample(last, rule) === 'failing' ? 'missed' : 'unsure';
};

/** @param outages `previous` is the last outage that has ended, if `known` is undefined. */
export const observeProbation = (
  { known, previous }: Record<'known' | 'previous', Outage | undefined>,
  observed: Observed,
  probe: ProbeVerdict,
): Pick<Outage, 'probation' | 'term'> => {
  const { lease, verdict, holderDown, nowMs } = observed;
  const term = known?.term ?? (lease && (lease.phase === 'HELD' ? lease.term : 0));
  // The holder that kept failing has been replaced.
  if (lease && lease.term !== term) return { term, probation: undefined };
  const before = known
    ? known.probation
    : previous?.probation && { ...previous.probation, isOver: true };
  // A fast probe has a verdict only if the holder's guard is silent or reports a fault.
  const isExplained = verdict === 'failing' ? holderDown || probe.report !== undefined : undefined;
  const round = { state: getState(observed), isExplained, nowMs };
  return { term, probation: followProbation(before, round) };
};
