import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { findObstacle } from '../../core/failover/readiness/stuck-standby.ts';
import { alertMs } from '../../core/guard/pace.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { isMidMove } from '../../core/safety/resumption.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { Observed } from '../../core/reconcile/decide.ts';
import { isUnfinished, listOpenExecutions } from '../../core/reconcile/executions.ts';
import { getOngoingOutage } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';
import { observeExcuse, readMemberFacts, type ExcuseFields } from './observe-excuse.ts';
import type { ProbeVerdict } from './probe-history.ts';
import { hasFewVantages } from './probe-vantages.ts';
import {
  checkExecutions,
  nothingStored,
  readIsPaused,
  readStored,
  type Stored,
} from './read-stored.ts';
import { describeDownHolder, trackHolder } from './standstill.ts';
import type { WatchDeps, WatchState } from './watch-state.ts';

/** The first step of a round: probes the chain and reads what the decision needs from the table. */

/**
 * How long the configuration of a healthy validator is cached, and so the longest that a change
 * takes to apply.
 */
const configTtlMs = durationMs(55_000);

/**
 * An unhealthy validator is always evaluated with the current configuration. Assess and TakeTerm
 * read it again themselves. While the table is unreachable, probing continues with the cached one.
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
    (state === 'healthy' || state === 'inactive') &&
    elapsedMs(cachedConfig.atMs, nowMs) < configTtlMs
  )
    return cachedConfig;
  try {
    const stored = await records.readConfig(validator, signal);
    return stored && { config: stored.config, atMs: nowMs };
  } catch (error) {
    const isUnreachable = error instanceof BatonError && error.code === 'LeaseUnreachable';
    if (!isUnreachable || cachedConfig === null || signal.aborted) throw error;
    logFailure(`Reading the configuration of ${validator}`, error);
    return cachedConfig;
  }
};

/** Repeat the wake-up signal well before it expires. */
const wakeIntervalMs = durationMs(alertMs / 2);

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

/**
 * Longer than the minute after which the next watcher takes over, so that a healthy validator's
 * lease is read once a minute: in each watcher's first round.
 */
const leaseIntervalMs = durationMs(70_000);
/** How long an execution that the previous watcher started may take to appear in the journal. */
const inheritMs = durationMs(30_000);

/** True while an execution that the previous watcher started may still be assessing. */
const isInheriting = ({ inheritedMs }: WatchState, nowMs: MonotonicMs): boolean =>
  inheritedMs !== null && elapsedMs(inheritedMs, nowMs) < inheritMs;

/** Reads no more than the verdict calls for. A healthy, settled validator costs one read a minute. */
const readAsNeeded = async (
  deps: Pick<Deps, WatchDeps>,
  options: { config: ValidatorConfig; before: WatchState; state: VerdictState; mayBeDown: boolean },
  signal: AbortSignal,
): Promise<Stored> => {
  const { config, before, state, mayBeDown } = options;
  const nowMs = deps.clock.monotonicMs();
  const readAll = (): Promise<Stored> =>
    readStored(deps, { config, previousReports: before.reports }, signal);
  const hasLease = config.custody === 'release';
  if (hasLease && (mayBeDown || before.unsettled || isInheriting(before, nowMs))) return readAll();
  const isLeaseDue =
    before.leaseReadMs === null || elapsedMs(before.leaseReadMs, nowMs) >= leaseIntervalMs;
  const [lease, paused] = await Promise.all([
    hasLease && isLeaseDue
      ? deps.lease
          .read(config.id, signal)
          .catch(logAndReturn(`Reading the lease of ${config.id}`, undefined))
      : undefined,
    state !== 'healthy' && state !== 'inactive' && readIsPaused(deps, config, signal),
  ]);
  return lease && isUnfinished(lease) ? readAll() : { ...nothingStored, lease, paused };
};

/** Too few vantages respond to confirm the misses that they show, so only approvers can decide. */
const mayAskAboutMisses = (
  { policy }: ValidatorConfig,
  { verdict, result, samples }: ProbeVerdict,
): boolean =>
  verdict.state === 'unobservable' &&
  policy.mode !== 'watch' &&
  policy.approvers.length > 0 &&
  hasFewVantages(result) &&
  samples
    .slice(-policy.verdict.window)
    .some(({ observations }) => Object.values(observations).includes('failing'));

/** What was observed, and what the next round must remember of it. */
export interface Observation extends Pick<
  WatchState,
  'wokenMs' | 'holder' | 'requested' | 'executions' | 'reports' | 'unsettled' | 'leaseReadMs'
> {
  readonly observed: Observed;
  readonly excuseFields: ExcuseFields;
}

/** Reads the stored state that matters for this verdict. */
export const observe = async (
  deps: Pick<Deps, WatchDeps>,
  options: {
    config: ValidatorConfig;
    vantage: string;
    before: WatchState;
    probe: ProbeVerdict;
    episode: string;
  },
  signal: AbortSignal,
): Promise<Observation> => {
  const { config, vantage, before, probe, episode } = options;
  const validator = config.id;
  const { state } = probe.verdict;
  // An active-active validator (`custody: gate`) has no lease and nothing to move.
  const hasLease = config.custody === 'release';
  const isMissingDuties = hasLease && (state === 'suspect' || state === 'failing');
  const isUnconfirmed = mayAskAboutMisses(config, probe);
  const mayBeDown = hasLease && (state === 'failing' || state === 'halted' || isUnconfirmed);
  // In parallel, because the validator is down while we wait.
  const [wokenMs, stored, sharedEpisode, members] = await Promise.all([
    isMissingDuties
      ? wakeGuardsIfDue(deps, { validator, before, changed: state !== before.state }, signal)
      : null,
    readAsNeeded(deps, { config, before, state, mayBeDown }, signal),
    mayBeDown ? getSharedEpisode(deps, { validator, vantage }, episode, signal) : episode,
    !hasLease && state === 'failing' ? readMemberFacts(deps, config, signal) : [],
  ]);
  const { lease, attempts, reports } = stored;
  const { waitsFor } = probe.result;
  const mayWaitForHolder = state === 'halted' && waitsFor !== 'network' && waitsFor !== 'others';
  const holder =
    (mayWaitForHolder || isUnconfirmed || state === 'failing') && lease
      ? trackHolder(reports[lease.holder], before.holder, deps.clock.monotonicMs())
      : null;
  const nowMs = deps.clock.epochMs();
  const isRecorded = attempts.some(({ execution }) => execution === before.requested);
  const requested = isRecorded ? null : before.requested;
  const facts = lease && { ...stored, lease, requested, nowMs };
  const executions = facts
    ? await checkExecutions(deps, { facts, known: before.executions }, signal)
    : before.executions;
  const excuseFields = state === 'healthy' ? {} : observeExcuse(options, stored, nowMs, members);
  const observed: Observed = {
    ...stored,
    excuse: excuseFields.excuse,
    config,
    verdict: state,
    details: [
      probe.verdict.sentence,
      ...(holder?.down === true && state !== 'failing' ? [describeDownHolder(holder)] : []),
      ...probe.result.listMessages(),
    ].join(' '),
    samples: probe.samples,
    head: probe.result.head,
    obstacle: lease && isMidMove(lease) ? null : findObstacle(probe.result, before.outage?.record),
    holderDown: holder?.down === true,
    hasFewVantages: hasFewVantages(probe.result),
    requested,
    executions,
    episode: sharedEpisode,
    beganMs: getOngoingOutage(before.outage?.record)?.beganMs ?? nowMs,
    paged: before.paged,
    pagedAs: before.outage?.record.pagedAs ?? before.state,
    nowMs,
  };
  const monotonicMs = deps.clock.monotonicMs();
  const unsettled =
    facts !== undefined &&
    (mayBeDown ||
      isUnfinished(facts.lease) ||
      listOpenExecutions(facts).length > 0 ||
      isInheriting(before, monotonicMs));
  const leaseReadMs = lease ? monotonicMs : before.leaseReadMs;
  return {
    observed,
    excuseFields,
    wokenMs,
    holder,
    requested,
    executions,
    reports,
    unsettled,
    leaseReadMs,
  };
};
