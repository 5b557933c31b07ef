import type { Chains, ProbeMemory, RoundCache } from '../../chains/index.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { oneLine } from '../../core/safety/text.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { gather, type Gathered } from '../../core/watch/gather.ts';
import { agreedOn, type WaitsFor } from '../../core/watch/standstill.ts';
import {
  verdict,
  type Observation,
  type Sample,
  type VerdictState,
} from '../../core/watch/verdict.ts';
import type { Memories } from '../cache/last-heads.ts';
import type { Deps } from '../middleware/deps.ts';

export interface ProbeRound {
  readonly sample: Sample;
  /** Vantages that can tell nothing only because they have no new block. */
  readonly idle: readonly string[];
  readonly memories: Memories;
  readonly head: number | null;
  readonly lastSigned: number | null;
  readonly sentences: readonly string[];
  /** Of a chain that stands still: whose duty it waits for, as the vantages agree. */
  readonly waitsFor: WaitsFor;
  /** What a vantage says of a double signature of this validator, or null. */
  readonly slashed: string | null;
}

/**
 * One look from every vantage at once. A probe never throws: what it cannot tell is `unobservable`.
 * @param round of the looks at the whole fleet, when this is one of them.
 */
export const probeAll = async (
  chains: Chains,
  config: ValidatorConfig,
  before: { readonly memories: Memories; readonly agoMs: number },
  signal: AbortSignal,
  round?: RoundCache,
): Promise<ProbeRound> => {
  const looks = await Promise.all(
    config.vantages.map(async ({ name }) => {
      const memory = before.memories[name];
      return {
        name,
        ...(await chains.probe(
          config,
          name,
          memory === undefined ? null : { memory, agoMs: before.agoMs },
          signal,
          round,
        )),
      };
    }),
  );
  const observations: Record<string, Observation> = {};
  const memories: Record<string, ProbeMemory | undefined> = {};
  for (const { name, result, memory } of looks) {
    observations[name] = result.observation;
    memories[name] = memory;
  }
  const heads = looks.flatMap(({ result }) => (result.head === null ? [] : [result.head]));
  const signed = looks.flatMap(({ result }) => result.lastSigned ?? []);
  return {
    lastSigned: signed.length === 0 ? null : Math.max(...signed),
    sample: { observations },
    idle: looks
      .filter(
        ({ result, memory }) =>
          result.observation === 'unobservable' && result.head !== null && memory.stillMs > 0,
      )
      .map(({ name }) => name),
    memories,
    head: heads.length === 0 ? null : Math.max(...heads),
    waitsFor: agreedOn(
      looks.map(({ result }) => result.waitsFor ?? null),
      config.policy.verdict.vantages,
    ),
    slashed:
      looks.flatMap(({ name, result }) =>
        result.slashed === undefined ? [] : [`${name}: ${result.slashed}`],
      )[0] ?? null,
    sentences: looks.map(({ name, result }) => `${name}: ${oneLine(result.sentence)}`),
  };
};

/**
 * Between two looks; where the watch looks more often than that, half of its time: nobody signs
 * until it is told.
 */
const betweenLooksMs = durationMs(500);
const longestMs = durationMs(20_000);
/** Of a chain that has halted already: a new block would have come by then. */
const standsMs = durationMs(10_000);

export interface FreshVerdict {
  readonly state: VerdictState;
  readonly head: number | null;
  readonly waitsFor: WaitsFor;
}

/**
 * Looks until something can be told: only a new block shows whether a signature landed in it.
 * @param of.anew a validator that signed before it was looked at is said to sign only when it does
 * so in a block that came since.
 * @param of.halted the watch has seen the whole chain stand still: what stands on has halted,
 * however long that takes to show.
 * @param of.confirms which states of the first look confirm a failure without the next block.
 */
export const probeUntilVerdict = async (
  deps: Pick<Deps, 'chains' | 'clock'>,
  {
    config,
    anew,
    halted = false,
    confirms = [],
  }: {
    readonly config: ValidatorConfig;
    readonly anew: boolean;
    readonly halted?: boolean;
    readonly confirms?: readonly VerdictState[];
  },
  signal: AbortSignal,
): Promise<FreshVerdict> => {
  let memories: Memories = {};
  let gathered: Gathered = { sample: null, uncounted: [] };
  let first: number | null = null;
  let told: FreshVerdict = { state: 'unobservable', head: null, waitsFor: null };
  const betweenMs = durationMs(Math.min(betweenLooksMs, Math.ceil(config.timing.probeMs / 2)));
  const maxLooks = Math.ceil(longestMs / betweenMs);
  const startedMs = deps.clock.steadyMs();
  let lookedMs = startedMs;
  for (
    let look = 0;
    look < maxLooks && elapsedMs(startedMs, deps.clock.steadyMs()) < longestMs;
    look += 1
  ) {
    const agoMs = elapsedMs(lookedMs, deps.clock.steadyMs());
    lookedMs = deps.clock.steadyMs();
    const seen = await probeAll(deps.chains, config, { memories, agoMs }, signal);
    memories = seen.memories;
    gathered = gather(seen, gathered.uncounted, config.policy.verdict);
    const { state } = verdict(
      [gathered.sample ?? seen.sample],
      { ...config.policy.verdict, failing: 1, window: 1, healthy: 1 },
      'suspect',
    );
    told = { state, head: seen.head, waitsFor: seen.waitsFor };
    if (look === 0 && confirms.includes(state)) return { ...told, state: 'failing' };
    first ??= seen.head;
    const stands = first !== null && seen.head === first;
    if (halted && stands && state !== 'failing' && elapsedMs(startedMs, lookedMs) >= standsMs) {
      return { ...told, state: 'halted' };
    }
    const stale = (anew || halted) && state === 'healthy' && stands;
    // The first look alone may show what was signed before the failure.
    if (look > 0 && state !== 'unobservable' && !stale) return told;
    await deps.clock.sleep(betweenMs, signal);
  }
  return told;
};
