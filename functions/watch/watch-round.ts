import type { WatchRecord } from '../../adapters/aws/watch-records.ts';
import type { RoundCache } from '../../chains/index.ts';
import { type ValidatorConfig, chainLabel } from '../../core/config/config.ts';
import { decideRepeat, getRepeatEpisode } from '../../core/failover/repeat-request.ts';
import { maxDescriptionLength } from '../../core/failover/breaker.ts';
import { failoverName } from '../../core/failover/execution-names.ts';
import { getActivePause } from '../../core/failover/pause.ts';
import { alertMs } from '../../core/guard/pace.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { getOngoingOutage, updateOutage } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import {
  computeVerdict,
  verdictStates,
  type Sample,
  type VerdictState,
  evaluateSample,
} from '../../core/watch/verdict.ts';
import { readStatusLine } from '../queries/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { startAutomaticFailover, type HoldReason } from './hourly-limit.ts';
import {
  probeAgain,
  emptyProbeHistory,
  type ProbeVerdict,
  type ProbeHistory,
} from './probe-history.ts';
import { recordOutage, type TrackedOutage } from './record-outage.ts';
import { pageOperators } from './page-operators.ts';
import { readHolderStatus, describeDownHolder, type HolderStatus } from './standstill.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

/**
 * One round of `watch` for one validator: probe, evaluate, and start a failover if the verdict
 * calls for one.
 */

/** A watcher's state for one validator between rounds. */
export interface WatchState extends ProbeHistory {
  readonly state: VerdictState;
  /** Identifies the current streak of unhealthy rounds. Empty while healthy. */
  readonly episode: string;
  readonly paged: boolean;
  /** Whether it was paused at the last probe. Read only while it is unhealthy. */
  readonly paused: boolean;
  /** The last probe failed entirely, so `state` is stale. */
  readonly probeFailed: boolean;
  /**
   * The execution requested most recently. Requesting it again would only report that it exists.
   */
  readonly lastRequested: ExecutionName | null;
  /** Why its failover was not started in the last round, or null. */
  readonly held: HoldReason | null;
  /**
   * When its guards were last sent a wake-up signal, on this watcher's monotonic clock. Null while
   * healthy.
   */
  readonly wokenMs: MonotonicMs | null;
  /** The holder's last report while the chain is halted. Null while the chain advances. */
  readonly holder: HolderStatus | null;
  /** The serialized record that is in the table, or null if there is none. */
  readonly stored: string | null;
  /** The outage shown to operators for this streak. Null while healthy. */
  readonly outage: TrackedOutage | null;
  /** The configuration and when it was read, on this watcher's monotonic clock. */
  readonly cachedConfig: { readonly config: ValidatorConfig; readonly atMs: MonotonicMs } | null;
}

export const initialWatchState: WatchState = {
  ...emptyProbeHistory,
  state: 'healthy',
  episode: '',
  paged: false,
  paused: false,
  probeFailed: false,
  lastRequested: null,
  held: null,
  wokenMs: null,
  holder: null,
  stored: null,
  outage: null,
  cachedConfig: null,
};

/**
 * How long the configuration of a healthy validator is cached, and so the longest that a change
 * takes to apply.
 */
const configTtlMs = durationMs(55_000);

/**
 * An unhealthy validator is always evaluated with the current configuration. Assess and TakeTerm
 * read it again themselves.
 */
const loadConfig = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  validator: ValidatorId,
  before: WatchState,
  signal: AbortSignal,
) => {
  const nowMs = clock.monotonicMs();
  const { cachedConfig, state } = before;
  if (
    cachedConfig !== null &&
    state === 'healthy' &&
    elapsedMs(cachedConfig.atMs, nowMs) < configTtlMs
  )
    return cachedConfig;
  const stored = await records.readConfig(validator, signal);
  return stored && { config: stored.config, atMs: nowMs };
};

/** Repeat the wake-up signal well before it expires. */
const wakeIntervalMs = durationMs(alertMs / 2);
/** How many consecutive unobservable rounds trigger a page. */
const unobservableRounds = 6;
/**
 * Keep only as many samples as any rule uses, so that a steady state is stored once instead of
 * every round.
 */
const getMaxSamples = ({ window, healthy }: ValidatorConfig['policy']['verdict']): number =>
  Math.max(window, healthy, unobservableRounds);

/** A chain that halted together with the validator may be waiting for it. */
const shouldAct = (
  config: ValidatorConfig,
  state: VerdictState,
  holder: HolderStatus | null,
): boolean =>
  (state === 'failing' || (state === 'halted' && holder?.down === true)) &&
  config.policy.mode !== 'watch';

export type WatchDeps =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'limits'
  | 'workflow'
  | 'notify'
  | 'chains'
  | 'metrics'
  | 'lastHeads';

const isUnobservable = (samples: readonly Sample[]): boolean =>
  samples.length >= unobservableRounds &&
  samples
    .slice(-unobservableRounds)
    .every(({ observations }) =>
      Object.values(observations).every((observation) => observation === 'unobservable'),
    );

/**
 * Makes two watchers that see the same failure start the same execution: another vantage adopts the
 * home watcher's episode, if there is one.
 */
const getSharedEpisode = async (
  { records }: Pick<Deps, 'records'>,
  { validator, vantage }: { validator: ValidatorId; vantage: string },
  ownEpisode: string,
  signal: AbortSignal,
): Promise<string> => {
  if (vantage === homeVantage) return ownEpisode;
  const home = await records.readWatch(validator, homeVantage, signal);
  return home && home.episode !== '' ? home.episode : ownEpisode;
};

/**
 * Freezes the whole fleet before anything else is done about this validator, because the cause of a
 * double signature may affect all of them.
 */
const freezeFleet = async (
  deps: Pick<Deps, WatchDeps>,
  {
    validator,
    vantage,
    evidence,
  }: { readonly validator: ValidatorId; readonly vantage: string; readonly evidence: string },
  signal: AbortSignal,
): Promise<void> => {
  const suspicion = {
    kind: 'slashed',
    validator,
    what: evidence.slice(0, maxDescriptionLength),
    by: `watch ${vantage}`,
    atMs: deps.clock.epochMs(),
  } as const;
  if (!(await deps.records.suspect(suspicion, signal))) return;
  const message = `${evidence} No failover starts and no key is released for any validator until a person has looked. Next: baton breaker`;
  await deps.notify.send(
    {
      kind: 'trouble',
      subject: `Baton: the fleet is frozen, ${validator} may be slashed`,
      message,
      validator,
    },
    signal,
  );
};

/**
 * The execution to start now. Null while an approval request is open, was denied, or is not yet due
 * to be repeated.
 */
const findDueExecution = async (
  deps: Pick<Deps, WatchDeps>,
  options: {
    config: ValidatorConfig;
    lease: Lease;
    vantage: string;
    episode: string;
    beganMs: number;
  },
  signal: AbortSignal,
): Promise<ExecutionName | null> => {
  const { validator, term, phase, claim } = options.lease;
  const nowMs = deps.clock.epochMs();
  const attempts = await deps.records.journal
    .readAttempts(validator, signal)
    .catch(logAndReturn(`Reading the attempts of ${validator}`, []));
  // The execution that took this term has already been approved.
  const others = attempts.map((attempt) =>
    attempt.execution === claim && attempt.move
      ? { ...attempt, move: { ...attempt.move, answerByMs: 0 } }
      : attempt,
  );
  const approvalState = decideRepeat(others, { beganMs: options.beganMs, nowMs });
  if (approvalState.state === 'again' && nowMs >= approvalState.atMs) {
    // The repeated request takes over the unanswered one's slot in the hourly limit.
    await deps.limits.releaseSlot(
      chainLabel(options.config.chain),
      { execution: approvalState.after, calls: false, nowMs },
      signal,
    );
    return failoverName({ validator, term, episode: getRepeatEpisode(approvalState.after) });
  }
  if (approvalState.state !== 'first' || phase !== 'HELD') return null;
  const episode = await getSharedEpisode(
    deps,
    { validator, vantage: options.vantage },
    options.episode,
    signal,
  );
  return failoverName({ validator, term, episode });
};

const serializeRecord = ({ samples, state, episode, paged }: WatchRecord): string =>
  JSON.stringify([samples, state, episode, paged]);

/**
 * Keeps the guards polling fast from the first suspicion until recovery or an approver's decision,
 * so that they react quickly when a failover starts.
 */
const wakeGuardsIfDue = async (
  { lease, clock, randomHex }: Pick<Deps, 'lease' | 'clock' | 'randomHex'>,
  {
    validator,
    before,
    changed,
  }: { readonly validator: ValidatorId; readonly before: WatchState; readonly changed: boolean },
  signal: AbortSignal,
): Promise<MonotonicMs> => {
  const nowMs = clock.monotonicMs();
  if (!changed && before.wokenMs !== null && elapsedMs(before.wokenMs, nowMs) < wakeIntervalMs) {
    return before.wokenMs;
  }
  await lease.sendWakeSignal(validator, randomHex(8), signal);
  return nowMs;
};

/** Probes once, and computes the verdict from the whole history. */
const probeAndEvaluate = async (
  deps: Pick<Deps, WatchDeps>,
  { config, before, round }: { config: ValidatorConfig; before: WatchState; round: RoundCache },
  signal: AbortSignal,
): Promise<ProbeVerdict> => {
  const rule = config.policy.verdict;
  const history = await probeAgain(
    deps,
    { config, before, maxSamples: getMaxSamples(rule), round },
    signal,
  );
  // If another watcher has taken over meanwhile, the result is no longer ours to report.
  signal.throwIfAborted();
  deps.metrics.add('ProbeMs', elapsedMs(history.probedMs, deps.clock.monotonicMs()));
  return { ...history, verdict: computeVerdict(history.samples, rule, before.state) };
};

/** @param options.source the round to probe in, or the result of a fast probe. */
export const watchValidator = async (
  deps: Pick<Deps, WatchDeps>,
  options: {
    validator: ValidatorId;
    vantage: string;
    before: WatchState;
    source: RoundCache | ProbeVerdict;
  },
  signal: AbortSignal,
): Promise<{ after: WatchState; started: ExecutionName | null }> => {
  const { before, validator, source } = options;
  const isFastProbe = 'verdict' in source;
  const cachedConfig = await loadConfig(
    deps,
    validator,
    isFastProbe ? initialWatchState : before,
    signal,
  );
  if (!cachedConfig) return { after: { ...before, cachedConfig: null }, started: null };
  const { config } = cachedConfig;
  const evaluated = isFastProbe
    ? source
    : await probeAndEvaluate(deps, { config, before, round: source }, signal);
  const { verdict: current, samples, result, probedMs, uncounted } = evaluated;
  const headsKey = `${validator} ${options.vantage}`;
  const memories =
    before.probedMs === null
      ? deps.lastHeads.restore(headsKey, result.memories, probedMs)
      : result.memories;
  deps.lastHeads.save(headsKey, memories, probedMs);
  const episode = current.state === 'healthy' ? '' : before.episode || deps.randomHex(4);
  // An active-active validator (`custody: gate`) has no lease and nothing to move.
  const isUnhealthy =
    config.custody === 'release' && (current.state === 'suspect' || current.state === 'failing');
  const isHalted = config.custody === 'release' && current.state === 'halted';
  if (result.slashed !== null) {
    await freezeFleet(
      deps,
      { validator, vantage: options.vantage, evidence: result.slashed },
      signal,
    );
  }
  // In parallel, because the validator is down while we wait.
  const [wokenMs, lease, pause] = await Promise.all([
    isUnhealthy
      ? wakeGuardsIfDue(
          deps,
          { validator, before, changed: current.state !== before.state },
          signal,
        )
      : null,
    (isUnhealthy && current.state === 'failing') || isHalted
      ? deps.lease.read(validator, signal)
      : undefined,
    current.state === 'healthy' ? undefined : deps.records.readPause(validator, signal),
  ]);
  const holder =
    isHalted && lease
      ? await readHolderStatus(deps, { lease, before: before.holder }, signal)
      : null;
  const details = [
    current.sentence,
    ...(holder?.down === true ? [describeDownHolder(holder)] : []),
    ...result.messages,
  ].join(' ');
  const round = {
    ...result,
    state: current.state,
    checks: samples.map((sample) => evaluateSample(sample, config.policy.verdict)),
    nowMs: deps.clock.epochMs(),
  };
  const knownOutage =
    current.state === 'healthy' ? before.outage?.record : getOngoingOutage(before.outage?.record);
  // Runs in the background, so that starting a failover does not wait for it.
  const outageWrite =
    current.state === 'healthy' && !knownOutage
      ? null
      : recordOutage(
          deps,
          {
            config,
            vantage: options.vantage,
            record: updateOutage(knownOutage, round),
            stored: before.outage?.stored ?? null,
          },
          signal,
        );
  let { paged, lastRequested } = before;
  let paused = false;
  let started: ExecutionName | null = null;
  let held: HoldReason | null = null;
  if (current.state === 'healthy') paged = false;
  else {
    paused = getActivePause(pause, deps.clock.epochMs()) !== undefined;
    const streak = {
      config,
      vantage: options.vantage,
      episode,
      beganMs: knownOutage?.beganMs ?? round.nowMs,
    };
    const name =
      !paused && lease && shouldAct(config, current.state, holder)
        ? await findDueExecution(deps, { ...streak, lease }, signal)
        : null;
    if (name) {
      const cause = { kind: 'verdict', by: 'watch', reason: details.slice(0, 1_000) } as const;
      const outcome =
        lastRequested === name
          ? 'before'
          : await startAutomaticFailover(deps, { config, name, cause }, signal);
      if (outcome === 'started') started = name;
      if (outcome === 'started' || outcome === 'before') lastRequested = name;
      else if (outcome !== 'later') held = outcome;
    }
    // If Baton will not fail over, page the operators instead.
    const isNotifyOnly = config.policy.mode === 'watch' || config.custody === 'gate';
    const shouldPage =
      (current.state === 'failing' && isNotifyOnly) ||
      current.state === 'halted' ||
      isUnobservable(samples);
    if (shouldPage && !paged && !paused) {
      await outageWrite;
      const status = await readStatusLine(deps, { validator }, signal);
      paged = await pageOperators(deps, { config, state: current.state, details, status }, signal);
    }
  }
  const record =
    current.state === 'healthy'
      ? null
      : { samples: [...samples], state: current.state, episode, paged };
  const stored = record && serializeRecord(record);
  if (stored !== before.stored) {
    await deps.records.writeWatch(validator, options.vantage, record, signal);
  }
  const after = {
    samples,
    uncounted,
    memories,
    probedMs,
    state: current.state,
    episode,
    paged,
    paused,
    probeFailed: false,
    lastRequested,
    held,
    wokenMs,
    holder,
    stored,
    cachedConfig,
    outage: await outageWrite,
  };
  return { after, started };
};

const fleetMetrics = {
  healthy: 'FleetHealthy',
  suspect: 'FleetSuspect',
  failing: 'FleetFailing',
  halted: 'FleetHalted',
  unobservable: 'FleetUnobservable',
} as const;

/**
 * Writes the metrics of one round.
 * @param allShardsAlive whether every watcher of this vantage is alive. If not, the round is not
 * counted, so that a silent watcher raises the alarm even though the others cover for it.
 */
export const emitRoundMetrics = (
  metrics: Deps['metrics'],
  watched: readonly WatchState[],
  allShardsAlive = true,
): void => {
  if (allShardsAlive) metrics.add('WatchRounds', 1);
  // An operator already knows about a paused validator.
  const counted = watched.filter(({ paused }) => !paused);
  for (const state of verdictStates) {
    metrics.add(
      fleetMetrics[state],
      counted.filter((entry) => (entry.probeFailed ? 'unobservable' : entry.state) === state)
        .length,
    );
  }
  metrics.flush();
};

/** Restores the previous watcher's state. Only unhealthy streaks are stored. */
export const loadWatchState = async (
  deps: Pick<Deps, 'records'>,
  validator: ValidatorId,
  vantage: string,
  signal: AbortSignal,
): Promise<WatchState> => {
  const stored = await deps.records.readWatch(validator, vantage, signal);
  if (!stored) return initialWatchState;
  const { samples, state, episode, paged } = stored;
  const record = getOngoingOutage(
    await deps.records.journal.readOutage(validator, vantage, signal),
  );
  const outage = record ? { record, stored: { state: record.state, atMs: 0 } } : null;
  return {
    ...initialWatchState,
    samples,
    state,
    episode,
    paged,
    outage,
    stored: serializeRecord(stored),
  };
};
