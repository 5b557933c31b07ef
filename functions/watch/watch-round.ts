import type { WatchRecord } from '../../adapters/aws/stores/watch-records.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { RoundCache } from '../../chains/queries/index.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import { elapsedMs } from '../../core/safety/time.ts';
import { decide, type Observed, type Reason } from '../../core/reconcile/decide.ts';
import { getOngoingOutage, updateOutage } from '../../core/watch/outage.ts';
import { evaluateSample, verdictStates } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';
import { logger } from '../middleware/log.ts';
import { act, freezeFleet } from './act.ts';
import { loadConfig, observe, type Observation } from './observe.ts';
import { observeGap } from './observe-gap.ts';
import { holdVerdict, observeProbation } from './observe-probation.ts';
import { probeAndEvaluate, type ProbeVerdict } from './probe-history.ts';
import { recordOutage, type TrackedOutage } from './record-outage.ts';
import {
  initialWatchState,
  serializeRecord,
  type WatchDeps,
  type WatchState,
} from './watch-state.ts';

/** One round of `watch` for one validator: observe, decide, act, and store the verdict. */

const maxInheritedAgeMs = 10 * 60_000;

/** Updates the outage that operators are shown. Null if there is none to update. */
const trackOutage = async (
  deps: Pick<Deps, WatchDeps>,
  options: { vantage: string; before: WatchState; probe: ProbeVerdict } & Pick<
    Observation,
    'observed' | 'excuseFields'
  >,
  signal: AbortSignal,
): Promise<TrackedOutage | null> => {
  const { vantage, before, probe } = options;
  const { config, verdict, samples, paused, nowMs } = options.observed;
  // A validator that has left the set misses nothing more.
  const state = verdict === 'inactive' ? 'healthy' : verdict;
  const tracked =
    state === 'healthy' ? before.outage?.record : getOngoingOutage(before.outage?.record);
  if (state === 'healthy' && !tracked) return null;
  const previous = tracked
    ? undefined
    : await deps.records.journal
        .readOutage(config.id, vantage, signal)
        .catch(logAndReturn(`Reading the last outage of ${config.id}`, undefined));
  // A watcher that died in an outage's first round may have paged under that outage's key.
  const isInherited = nowMs - (previous?.beganMs ?? -Infinity) < maxInheritedAgeMs;
  const known = tracked ?? (isInherited && !before.outage ? getOngoingOutage(previous) : undefined);
  const checks = samples.map((sample) => evaluateSample(sample, config.policy.verdict));
  const record = {
    ...updateOutage(known, { ...probe.result, state, checks, nowMs }),
    ...options.excuseFields,
    ...observeProbation({ known, previous }, options.observed, probe),
    ...(verdict === 'inactive' && { inactive: true as const }),
  };
  const gap = observeGap(deps.clock, { config, probe }, record);
  return recordOutage(
    deps,
    {
      config,
      vantage,
      record: { ...record, ...(gap && { gap }) },
      paused,
      isUnanswered: probe.result.isUnanswered,
      stored: before.outage?.stored ?? null,
    },
    signal,
  );
};

/**
 * The next watcher learns from this record that the validator is unhealthy, or that it has
 * recovered while an execution is still open. Null if there is nothing to pass on.
 */
const toRecord = ({
  samples,
  state,
  episode,
  paged,
  unsettled,
}: WatchState): WatchRecord | null => {
  if (state !== 'healthy' && state !== 'inactive')
    return { samples: [...samples], state, episode, paged };
  return unsettled ? { samples: [], state: 'healthy', episode, paged } : null;
};

/** Starts the first execution of an outage, and records no verdict, because that is not certain yet. */
const startEarly = async (
  deps: Pick<Deps, WatchDeps>,
  options: { config: ValidatorConfig; vantage: string; before: WatchState; probe: ProbeVerdict },
  signal: AbortSignal,
): Promise<{ after: WatchState; started: ExecutionName | null }> => {
  const { vantage, before, probe } = options;
  const episode = before.episode || deps.randomHex(4);
  const { observed } = await observe(deps, { ...options, episode }, signal);
  const decision = decide(observed);
  if (decision.reason !== 'Failover') return { after: before, started: null };
  const round = { observed, decision, vantage, suspect: probe.suspect, outageWrite: null };
  const { started, requested } = await act(deps, round, signal);
  return { after: { ...before, episode, requested, unsettled: true }, started };
};

/**
 * The misses are expected: a planned move has stopped the holder, or a new holder has the key and may
 * have to skip an epoch. The execution pages if that takes too long.
 */
const isMoveUnderWay = ({ lease, attempts }: Observed, reason: Reason): boolean => {
  if (reason !== 'Running' || !lease || lease.phase === 'HELD') return false;
  const isPlanned = attempts.some(({ execution, planned }) => execution === lease.claim && planned);
  return isPlanned || lease.phase === 'RELEASED';
};

/** Calls `probe` when it is the validator's turn, with the round that is current by then. */
export type ProbeInTurn = (
  config: ValidatorConfig,
  probe: (round: RoundCache) => Promise<ProbeVerdict>,
) => Promise<ProbeVerdict>;

/** @param options.source the round to probe in, or the result of a fast probe. */
export const watchValidator = async (
  deps: Pick<Deps, WatchDeps>,
  options: {
    validator: ValidatorId;
    vantage: string;
    before: WatchState;
    source: RoundCache | ProbeVerdict;
    inTurn?: ProbeInTurn;
  },
  signal: AbortSignal,
): Promise<{ after: WatchState; started: ExecutionName | null }> => {
  const { before, validator, vantage, source, inTurn } = options;
  const isFastProbe = 'verdict' in source;
  const cachedConfig = await loadConfig(
    deps,
    validator,
    isFastProbe ? initialWatchState : before,
    signal,
  );
  if (!cachedConfig)
    return { after: { ...before, cachedConfig: null, outage: null }, started: null };
  const { config } = cachedConfig;
  const probeIn = (round: RoundCache): Promise<ProbeVerdict> =>
    probeAndEvaluate(deps, { config, before, round }, signal);
  const found = isFastProbe ? source : await (inTurn?.(config, probeIn) ?? probeIn(source));
  const probe = holdVerdict(found, before.outage?.record, deps.clock.epochMs());
  if (probe.suspect) return startEarly(deps, { config, vantage, before, probe }, signal);
  const { verdict, samples, result, probedMs, uncounted } = probe;
  if (!isFastProbe) deps.metrics.add('ProbeMs', elapsedMs(probedMs, deps.clock.monotonicMs()));
  const headsKey = `${validator} ${vantage}`;
  const memories =
    before.probedMs === null
      ? deps.lastHeads.restore(headsKey, result.memories, probedMs)
      : result.memories;
  deps.lastHeads.save(headsKey, memories, probedMs);
  const { state } = verdict;
  const isOver = state === 'healthy' || state === 'inactive';
  const episode = isOver ? '' : before.episode || deps.randomHex(4);
  const paged = before.paged && !isOver;
  const probed = { samples, uncounted, memories, probedMs, state, episode, paged, cachedConfig };

  // Each step's result is kept even if a later step fails. During an outage of the table the
  // verdict therefore stays current, and the first round after it can act.
  const { duties, responsive, isAbsent } = result;
  const seen = { duties, responsive, isAbsent, probeFailed: false };
  let after: WatchState = { ...before, ...probed, ...seen };
  let started: ExecutionName | null = null;
  let outageWrite: Promise<TrackedOutage | null> | null = null;
  try {
    if (result.slashed !== null) {
      const { slashed: evidence, offences } = result;
      await freezeFleet(deps, { validator, vantage, evidence, offences }, signal);
    }
    const { observed, excuseFields, ...remembered } = await observe(
      deps,
      { config, vantage, before: { ...before, paged }, probe, episode },
      signal,
    );
    const decision = decide(observed);
    const { reason, message } = decision;
    if (reason !== before.reason) logger.info(message, { validator, reason });
    const paused = (observed.paused || observed.excuse !== undefined) && state !== 'healthy';
    after = { ...after, ...remembered, reason, paused, isMoving: isMoveUnderWay(observed, reason) };
    // Runs in the background, so that starting a failover does not wait for it.
    outageWrite = trackOutage(deps, { vantage, before, probe, observed, excuseFields }, signal);
    const {
      started: name,
      page,
      ...outcome
    } = await act(deps, { observed, decision, vantage, report: probe.report, outageWrite }, signal);
    started = name;
    const tracked = page !== null && (await outageWrite);
    if (tracked) {
      const withPage = { record: { ...tracked.record, ...page }, stored: null };
      outageWrite = recordOutage(deps, { config, vantage, ...withPage }, signal);
    }
    after = { ...after, ...outcome, unsettled: after.unsettled || outcome.requested !== null };

    const record = toRecord(after);
    const stored = record && serializeRecord(record);
    if (stored !== before.stored) await deps.records.writeWatch(validator, vantage, record, signal);
    after = { ...after, stored };
  } catch (error) {
    if (!signal.aborted) logFailure(`Watching ${validator}`, error);
  }
  return { after: outageWrite ? { ...after, outage: await outageWrite } : after, started };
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
  const counted = watched.filter(
    ({ paused, isMoving, state }) => !paused && !(isMoving && state === 'failing'),
  );
  for (const state of verdictStates) {
    metrics.add(
      fleetMetrics[state],
      counted.filter((entry) => (entry.probeFailed ? 'unobservable' : entry.state) === state)
        .length,
    );
  }
  metrics.flush();
};
