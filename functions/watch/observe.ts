import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { RoundCache } from '../../chains/index.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getActivePause } from '../../core/failover/pause.ts';
import { alertMs } from '../../core/guard/pace.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { unobservableRounds, type Observed } from '../../core/watch/decide.ts';
import { getOngoingOutage } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { computeVerdict } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';
import { probeAgain, type ProbeVerdict } from './probe-history.ts';
import { describeDownHolder, readHolderStatus } from './standstill.ts';
import type { WatchDeps, WatchState } from './watch-state.ts';

/** The first step of a round: probes the chain and reads what the decision needs from the table. */

/**
 * How long the configuration of a healthy validator is cached, and so the longest that a change
 * takes to apply.
 */
const configTtlMs = durationMs(55_000);

/**
 * An unhealthy validator is always evaluated with the current configuration. Assess and TakeTerm
 * read it again themselves.
 */
export const loadConfig = async (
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
/**
 * Keep only as many samples as any rule uses, so that a steady state is stored once instead of
 * every round.
 */
const getMaxSamples = ({ window, healthy }: ValidatorConfig['policy']['verdict']): number =>
  Math.max(window, healthy, unobservableRounds);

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
export const probeAndEvaluate = async (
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

/** What was observed, and what the next round must remember of it. */
export interface Observation extends Pick<WatchState, 'episode' | 'wokenMs' | 'holder'> {
  readonly observed: Observed;
}

/** Reads the stored state that matters for this verdict. A healthy validator costs no read. */
export const observe = async (
  deps: Pick<Deps, WatchDeps>,
  options: { config: ValidatorConfig; vantage: string; before: WatchState; probe: ProbeVerdict },
  signal: AbortSignal,
): Promise<Observation> => {
  const { config, vantage, before, probe } = options;
  const validator = config.id;
  const { state } = probe.verdict;
  const episode = state === 'healthy' ? '' : before.episode || deps.randomHex(4);
  // An active-active validator (`custody: gate`) has no lease and nothing to move.
  const hasLease = config.custody === 'release';
  const isMissingDuties = hasLease && (state === 'suspect' || state === 'failing');
  const mayBeDown = hasLease && (state === 'failing' || state === 'halted');
  // In parallel, because the validator is down while we wait.
  const [wokenMs, lease, pause, attempts, sharedEpisode] = await Promise.all([
    isMissingDuties
      ? wakeGuardsIfDue(deps, { validator, before, changed: state !== before.state }, signal)
      : null,
    mayBeDown ? deps.lease.read(validator, signal) : undefined,
    state === 'healthy' ? undefined : deps.records.readPause(validator, signal),
    mayBeDown
      ? deps.records.journal
          .readAttempts(validator, signal)
          .catch(logAndReturn(`Reading the attempts of ${validator}`, []))
      : [],
    mayBeDown ? getSharedEpisode(deps, { validator, vantage }, episode, signal) : episode,
  ]);
  const holder =
    state === 'halted' && lease
      ? await readHolderStatus(deps, { lease, before: before.holder }, signal)
      : null;
  const nowMs = deps.clock.epochMs();
  const observed: Observed = {
    config,
    verdict: state,
    details: [
      probe.verdict.sentence,
      ...(holder?.down === true ? [describeDownHolder(holder)] : []),
      ...probe.result.messages,
    ].join(' '),
    samples: probe.samples,
    holderDown: holder?.down === true,
    lease,
    paused: getActivePause(pause, nowMs) !== undefined,
    attempts,
    episode: sharedEpisode,
    beganMs: getOngoingOutage(before.outage?.record)?.beganMs ?? nowMs,
    paged: before.paged,
    nowMs,
  };
  return { observed, episode, wokenMs, holder };
};
