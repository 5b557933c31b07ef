import type { RoundCache } from '../../chains/index.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { elapsedMs, type SteadyMs } from '../../core/safety/time.ts';
import { gather, type Gathered } from '../../core/watch/gather.ts';
import type { Sample, Verdict } from '../../core/watch/verdict.ts';
import type { Memories } from '../cache/last-heads.ts';
import type { Deps } from '../middleware/deps.ts';
import { probeAll, type ProbeRound } from './probe-vantages.ts';

/** What the looks at one validator have shown so far. */
export interface Looks {
  readonly samples: readonly Sample[];
  readonly uncounted: Gathered['uncounted'];
  readonly memories: Memories;
  /** When it was looked at last, on this watcher's steady clock; null before the first look. */
  readonly lookedMs: SteadyMs | null;
}

export const noLooks: Looks = { samples: [], uncounted: [], memories: {}, lookedMs: null };

export interface LastLook extends Looks {
  readonly lookedMs: SteadyMs;
  readonly seen: ProbeRound;
}

/** The end of a round's look, or of a closer one. */
export interface JudgedLook extends LastLook {
  readonly verdict: Verdict;
}

/**
 * One more look from every vantage.
 * @param of.most how many samples are kept.
 */
export const lookAgain = async (
  { clock, chains }: Pick<Deps, 'clock' | 'chains'>,
  of: { config: ValidatorConfig; before: Looks; most: number; round?: RoundCache },
  signal: AbortSignal,
): Promise<LastLook> => {
  const { config, before } = of;
  const lookedMs = clock.steadyMs();
  const agoMs = before.lookedMs === null ? 0 : elapsedMs(before.lookedMs, lookedMs);
  const seen = await probeAll(
    chains,
    config,
    { memories: before.memories, agoMs },
    signal,
    of.round,
  );
  const { sample, uncounted } = gather(seen, before.uncounted, config.policy.verdict);
  const samples = [...before.samples, ...(sample ? [sample] : [])].slice(-of.most);
  return { samples, uncounted, memories: seen.memories, lookedMs, seen };
};
