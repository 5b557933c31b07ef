import type { RoundCache } from '../../chains/index.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { gatherSample, type Gathered } from '../../core/watch/gather.ts';
import type { Sample, Verdict } from '../../core/watch/verdict.ts';
import type { ProbeMemories } from '../cache/last-heads.ts';
import { probeAll, type ProbeDeps, type ProbeRound } from './probe-vantages.ts';

/** The accumulated probe results for one validator. */
export interface ProbeHistory {
  readonly samples: readonly Sample[];
  readonly uncounted: Gathered['uncounted'];
  readonly memories: ProbeMemories;
  /** The time of the last probe on this watcher's monotonic clock, or null before the first. */
  readonly probedMs: MonotonicMs | null;
}

export const emptyProbeHistory: ProbeHistory = {
  samples: [],
  uncounted: [],
  memories: {},
  probedMs: null,
};

export interface LatestProbe extends ProbeHistory {
  readonly probedMs: MonotonicMs;
  readonly result: ProbeRound;
}

/** The outcome of a regular or fast probe. */
export interface ProbeVerdict extends LatestProbe {
  readonly verdict: Verdict;
}

/** Probes once more from every vantage, and appends the sample to the history. */
export const probeAgain = async (
  deps: ProbeDeps,
  options: {
    config: ValidatorConfig;
    before: ProbeHistory;
    maxSamples: number;
    round?: RoundCache;
  },
  signal: AbortSignal,
): Promise<LatestProbe> => {
  const { config, before } = options;
  const probedMs = deps.clock.monotonicMs();
  const agoMs = before.probedMs === null ? 0 : elapsedMs(before.probedMs, probedMs);
  const result = await probeAll(
    deps,
    config,
    { memories: before.memories, agoMs },
    signal,
    options.round,
  );
  const { sample, uncounted } = gatherSample(result, before.uncounted, config.policy.verdict);
  const samples = [...before.samples, ...(sample ? [sample] : [])].slice(-options.maxSamples);
  return { samples, uncounted, memories: result.memories, probedMs, result };
};
