import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ProbeReading } from '../../chains/interface/probe.ts';
import type { RoundCache } from '../../chains/queries/index.ts';
import { hasNodes, type MonitoredConfig, type ValidatorConfig } from '../../core/config/config.ts';
import type { DutyResult } from '../../core/health/reading.ts';
import { toOneLine } from '../../core/safety/text.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import {
  crossCheck,
  fillInForBlind,
  findNoDuty,
  isIdle,
  needsReports,
  noReports,
  countUnansweredAsMissed,
  isUnanswered,
  isAbsent,
} from '../../core/watch/cross-check.ts';
import type { HeightRange } from '../../core/watch/gap.ts';
import { gatherSample, type Gathered } from '../../core/watch/gather.ts';
import { findAgreedCause, type WaitsFor } from '../../core/watch/halted-chain.ts';
import {
  computeVerdict,
  type NoDuty,
  type Sample,
  type VerdictState,
} from '../../core/watch/verdict.ts';
import type { ProbeMemories } from '../cache/last-heads.ts';
import type { Deps } from '../middleware/deps.ts';
import { readGuardReports } from './guard-reports.ts';

/** Without the table there are no guards' reports to compare with, as in `baton watch`. */
export type ProbeDeps = Pick<Deps, 'chains' | 'clock'> & Partial<Pick<Deps, 'records' | 'lease'>>;

export interface ProbeRound {
  readonly sample: Sample;
  readonly isUnanswered: boolean;
  /** The latest duties have no signature, which counts only if the holder is unwell. */
  readonly isAbsent: boolean;
  /** Vantages that are unobservable only because they have no new block. */
  readonly idle: readonly string[];
  /** Set if no vantage has seen a duty done or missed, and one of them knows why. */
  readonly noDuty: NoDuty | null;
  readonly duties: readonly DutyResult[];
  /** Whether each vantage follows the chain. */
  readonly responsive: Readonly<Record<string, boolean>>;
  readonly memories: ProbeMemories;
  readonly head: number | null;
  readonly lastSigned: number | null;
  /** See `ProbeResult`. */
  readonly lastMissed?: number | undefined;
  /** See `ProbeResult`. */
  readonly stopped?: HeightRange | undefined;
  /** What the vantages saw, for operators. Most rounds never need it. */
  readonly listMessages: () => string[];
  /** On a halted chain: whose duty it is waiting for, if the vantages agree. */
  readonly waitsFor: WaitsFor;
  /** The upgrade height at which the chain stands, or null. */
  readonly upgradeHeight: number | null;
  /** A vantage's report that this validator double-signed, or null. */
  readonly slashed: string | null;
  /** The names of the offences in that report. */
  readonly offences: readonly string[];
}

const withoutOldWork = (reading: ProbeReading): ProbeReading => {
  const { result, memory } = reading;
  if (!result.mayBeOld) return reading;
  const unseen = { observation: 'unobservable', noDuty: 'not-due', lastSigned: null } as const;
  return { result: { ...result, ...unseen }, memory: { ...memory, ...unseen } };
};

const isNumber = (value: unknown): value is number => typeof value === 'number';

/** Vantages with the same message share it. Each ends as a sentence, because callers join them. */
const listMessages = (
  views: readonly { readonly name: string; readonly sentence: string }[],
): string[] => {
  const names = new Map<string, string[]>();
  for (const { name, sentence } of views) {
    const message = toOneLine(sentence).replace(/(?<![.?!])$/, '.');
    names.set(message, [...(names.get(message) ?? []), name]);
  }
  return [...names].map(([message, vantages]) => `${vantages.join(', ')}: ${message}`);
};

/**
 * Probes from every vantage concurrently. A probe never throws: a failure becomes `unobservable`.
 * Anything against the validator is then cross-checked with its guards' reports.
 * @param round the shared cache, if this probe is part of a round over the whole fleet.
 */
export const probeAll = async (
  deps: ProbeDeps,
  config: MonitoredConfig,
  before: {
    readonly memories: ProbeMemories;
    readonly agoMs: number;
    readonly ignoresOldWork?: boolean;
  },
  signal: AbortSignal,
  round?: RoundCache,
): Promise<ProbeRound> => {
  const probes = await Promise.all(
    config.vantages.map(async ({ name }) => {
      const known = before.memories[name];
      const previous = known === undefined ? null : { memory: known, agoMs: before.agoMs };
      const reading = await deps.chains.probe(config, name, previous, signal, round);
      return { name, ...(before.ignoresOldWork ? withoutOldWork(reading) : reading) };
    }),
  );
  const seen = probes.map(({ name, result, memory }) => ({
    name,
    stillMs: memory.stillMs,
    lastHead: memory.head,
    ...result,
  }));
  const guards = needsReports(seen)
    ? await readGuardReports(deps, config, seen, signal).catch(
        logAndReturn(`Reading the reports of ${config.id}`, noReports),
      )
    : noReports;
  // Without nodes there is no guard to ask, and no failover to fear.
  const counted = hasNodes(config) ? seen : countUnansweredAsMissed(seen);
  const { views: checked, upgradeHeight } = crossCheck(counted, guards, config.policy);
  const views = hasNodes(config) ? checked : fillInForBlind(checked);
  const heads = views.map(({ head }) => head).filter(isNumber);
  const signed = probes.map(({ result }) => result.lastSigned).filter(isNumber);
  const missed = probes.map(({ result }) => result.lastMissed ?? result.absentAt).filter(isNumber);
  // A lagging vantage, which knows only the old offences, must not hide a new one.
  const countOffences = ({ result }: (typeof probes)[number]): number =>
    result.offences?.length ?? Number.MAX_SAFE_INTEGER;
  const [accuser] = probes
    .filter(({ result }) => result.slashed !== undefined)
    .sort((left, right) => countOffences(right) - countOffences(left));
  return {
    lastSigned: signed.length === 0 ? null : Math.max(...signed),
    lastMissed: missed.length === 0 ? undefined : Math.max(...missed),
    stopped: probes.find(({ result }) => result.stopped)?.result.stopped,
    sample: {
      observations: Object.fromEntries(views.map((view) => [view.name, view.observation])),
    },
    isUnanswered: isUnanswered(seen),
    isAbsent: isAbsent(seen),
    idle: views.filter(isIdle).map(({ name }) => name),
    noDuty: findNoDuty(views),
    duties: probes.flatMap(({ result }) => result.duties ?? []),
    responsive: Object.fromEntries(checked.map(({ name, head }) => [name, head !== null])),
    memories: Object.fromEntries(probes.map(({ name, memory }) => [name, memory])),
    head: heads.length === 0 ? null : Math.max(...heads),
    waitsFor: findAgreedCause(
      views.map(({ waitsFor }) => waitsFor ?? null),
      config.policy.verdict.vantages,
    ),
    upgradeHeight,
    slashed: accuser ? `${accuser.name}: ${accuser.result.slashed}` : null,
    offences: accuser?.result.offences ?? [],
    listMessages: () => listMessages(views),
  };
};

/**
 * The interval is half of `timing.probeMs` if that is shorter, because the validator is down until
 * there is a verdict.
 */
const maxProbeIntervalMs = durationMs(500);
const maxVerdictMs = durationMs(20_000);
/**
 * Confirms a halt that Watch has already seen: a running chain would have produced a block by then.
 */
const haltConfirmMs = durationMs(10_000);

export interface FreshVerdict {
  readonly state: VerdictState;
  /** See `ProbeResult`. */
  readonly lastMissed?: number | undefined;
  readonly head: number | null;
  readonly waitsFor: WaitsFor;
  readonly upgradeHeight: number | null;
  readonly hasFewVantages: boolean;
  /** Some vantage has shown a missed duty, even if too few did for a verdict. */
  readonly hasMisses: boolean;
}

/** True if no majority follows the chain, as a starting watermark usually needs. */
export const hasFewVantages = ({ responsive }: Pick<ProbeRound, 'responsive'>): boolean =>
  Object.values(responsive).filter(Boolean).length * 2 <= Object.keys(responsive).length;

/** A validator that signed up to an upgrade height has missed nothing, even if its node is dead. */
const isAtUpgrade = async (
  { chains }: ProbeDeps,
  config: ValidatorConfig,
  { state, head }: FreshVerdict,
  signal: AbortSignal,
): Promise<boolean> =>
  state === 'healthy' &&
  head !== null &&
  (await chains.isUpgradeHeight?.(config, head, signal)) === true;

/**
 * Probes until there is a verdict. That needs a new block, which shows whether the validator's
 * signature landed.
 * @param options.requireNewBlock count the validator as signing only if it signs a block produced
 * after the first probe.
 * @param options.halted Watch has seen the chain halt, so an unchanged head confirms the halt
 * without the usual wait.
 * @param options.confirms the states of the first probe that confirm a failure without waiting for
 * the next block.
 * @param options.minMisses how many new blocks in a row must lack the signature, unless the time runs
 * out first.
 */
export const probeUntilVerdict = async (
  deps: ProbeDeps,
  {
    config,
    requireNewBlock,
    halted = false,
    confirms = [],
    minMisses = 1,
  }: {
    readonly config: ValidatorConfig;
    readonly requireNewBlock: boolean;
    readonly halted?: boolean;
    readonly confirms?: readonly VerdictState[];
    readonly minMisses?: number;
  },
  signal: AbortSignal,
): Promise<FreshVerdict> => {
  let memories: ProbeMemories = {};
  let gathered: Gathered = { sample: null, uncounted: [] };
  let firstHead: number | null = null;
  const missedHeads = new Set<number | null>();
  let latest: FreshVerdict = {
    state: 'unobservable',
    head: null,
    waitsFor: null,
    upgradeHeight: null,
    hasFewVantages: true,
    hasMisses: false,
  };
  const intervalMs = durationMs(Math.min(maxProbeIntervalMs, Math.ceil(config.timing.probeMs / 2)));
  const maxProbes = Math.ceil(maxVerdictMs / intervalMs);
  // A vantage without a new block repeats its first result, which would outvote another's miss.
  const ignoresOldWork = requireNewBlock && !confirms.includes('healthy');
  const startedMs = deps.clock.monotonicMs();
  let probedMs = startedMs;
  for (
    let probe = 0;
    probe < maxProbes && elapsedMs(startedMs, deps.clock.monotonicMs()) < maxVerdictMs;
    probe += 1
  ) {
    const agoMs = elapsedMs(probedMs, deps.clock.monotonicMs());
    probedMs = deps.clock.monotonicMs();
    const result = await probeAll(deps, config, { memories, agoMs, ignoresOldWork }, signal);
    memories = result.memories;
    gathered = gatherSample(result, gathered.uncounted, config.policy.verdict);
    const { state } = computeVerdict(
      [gathered.sample ?? result.sample],
      { ...config.policy.verdict, failing: 1, window: 1, healthy: 1 },
      'suspect',
    );
    const isMissed =
      state === 'failing' ||
      (state === 'unobservable' &&
        hasFewVantages(result) &&
        Object.values(result.sample.observations).includes('failing'));
    latest = {
      state,
      lastMissed: result.lastMissed ?? latest.lastMissed,
      head: result.head,
      waitsFor: result.waitsFor,
      upgradeHeight: result.upgradeHeight,
      hasFewVantages: hasFewVantages(result),
      hasMisses: latest.hasMisses || isMissed,
    };
    if (
      probe === 0 &&
      confirms.includes(state) &&
      !(await isAtUpgrade(deps, config, latest, signal))
    ) {
      return { ...latest, state: 'failing' };
    }
    firstHead ??= result.head;
    const isHeadUnchanged = firstHead !== null && result.head === firstHead;
    if (
      halted &&
      isHeadUnchanged &&
      state !== 'failing' &&
      elapsedMs(startedMs, probedMs) >= haltConfirmMs
    ) {
      return { ...latest, state: 'halted' };
    }
    const stale = (requireNewBlock || halted) && state === 'healthy' && isHeadUnchanged;
    if (isMissed) missedHeads.add(result.head);
    // The other vantages have had several blocks in which to respond.
    if (latest.hasFewVantages && missedHeads.size >= config.policy.verdict.failing) return latest;
    const isTooFew = state === 'failing' && missedHeads.size < minMisses;
    // The first probe alone may show signatures from before the failure.
    if (probe > 0 && state !== 'unobservable' && !stale && !isTooFew) return latest;
    await deps.clock.sleep(intervalMs, signal);
  }
  return latest;
};
