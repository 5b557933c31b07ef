import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { isStopObstacle } from '../../core/compat/legacy-text.ts';
import { isStandbySigning } from '../../core/failover/readiness/distinct-keys.ts';
import { nodeName, type ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { hasOverride, isInPlace, type Plan } from '../../core/failover/plan.ts';
import {
  checkProofPossible,
  checkReleaseFailure,
  checkStillFailing,
  getLastCheckScope,
  wouldStopHolder,
  type ReleaseFailure,
} from '../../core/failover/assess/last-check.ts';
import { explainNotReady, moveKinds } from '../../core/failover/readiness/standby.ts';
import { findObstacle, type Obstacle } from '../../core/failover/readiness/stuck-standby.ts';
import { requireNoOwnKey, type ReleaseFacts } from '../../core/failover/readiness/own-key.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs } from '../../core/safety/time.ts';
import { reportsFailure } from '../../core/watch/halted-chain.ts';
import { getOngoingOutage } from '../../core/watch/outage.ts';
import { isRelapsing } from '../../core/watch/probation.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';
import {
  getPatientWakeTimeoutMs,
  readReports,
  waitForNewReports,
  wakeAndWaitForReports,
  type Reports,
} from '../queries/reports.ts';
import { releaseLimitSlot } from '../watch/hourly-limit.ts';
import { probeUntilVerdict } from '../watch/probe-vantages.ts';
import { findHaltCause } from '../watch/standstill.ts';
import { requireStartingWatermark } from './starting-watermark.ts';
import { readConfirmedSwitches } from '../queries/switches.ts';
import { uncheckedFences } from '../../core/failover/readiness/proof-outlook.ts';
import { requireValidatorState } from '../queries/validator-state.ts';
import { checkCandidateKeys } from './active-keys.ts';
import { requirePassedTrial } from './key-trial.ts';
import { reportsUnitDead } from '../../core/compat/down-kind.ts';

/** Gathers the facts for core/failover/assess/last-check.ts, just before TakeTerm's write. */

export type LastCheckNeed =
  'clock' | 'randomHex' | 'records' | 'lease' | 'chains' | 'tableCheck' | 'fenceTests' | 'limits';
type LastCheckDeps = Pick<Deps, LastCheckNeed>;

interface Move {
  readonly config: ValidatorConfig;
  readonly plan: Plan;
  readonly lease: Lease;
}

const maxWakeWaitMs = 5_000;
const responseMarginMs = 200;
/** With the sleep before it, longer than the interval between two reports of a holder. */
const holderWaitMs = 3_000;

/**
 * Sends the guards a wake-up signal and waits until each has had time to read it, because approval
 * may have taken minutes since the last signal. A lost signal only costs time.
 * @returns which of the holder and the candidate did not report since.
 */
export const wakeGuards = async (
  deps: Pick<Deps, 'lease' | 'records' | 'clock' | 'randomHex'>,
  { config, plan }: Pick<Move, 'config' | 'plan'>,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const { id: validator, timing } = config;
  const nodes = [plan.holder, plan.candidate];
  const before = await readReports(deps, validator, nodes, signal);
  const sleepMs = durationMs(Math.min(timing.pollMs, maxWakeWaitMs) + responseMarginMs);
  if (await deps.lease.sendWakeSignal(validator, deps.randomHex(8), signal)) {
    await deps.clock.sleep(sleepMs, signal);
  }
  const waitFor = async (node: NodeId, timeoutMs: number): Promise<readonly string[]> => {
    const withinMs = durationMs(timeoutMs - sleepMs);
    const wait = { validator, nodes: [node], watched: [node], before, withinMs };
    return (await waitForNewReports(deps, wait, signal)).silent;
  };
  const silent = await Promise.all([
    waitFor(plan.holder, sleepMs + holderWaitMs),
    waitFor(plan.candidate, getPatientWakeTimeoutMs(timing)),
  ]);
  return silent.flat();
};

/**
 * Checks what ReleaseKey will check about the candidate.
 * @throws BatonError CandidateNotReady.
 */
const requireReadyCandidate = async (
  deps: LastCheckDeps,
  {
    config,
    plan,
    lease,
    silent,
    obstacle = null,
  }: Move & { readonly silent: readonly string[]; readonly obstacle?: Obstacle | null },
  signal: AbortSignal,
): Promise<{ readonly head: number | null; readonly reports: Reports }> => {
  const { candidate } = plan;
  const only = ['reports', 'guardFacts', 'quarantined'] as const;
  const [head, state] = await Promise.all([
    deps.chains.getHead(config, signal),
    requireValidatorState(deps, { config, only }, signal),
  ]);
  const fix = `baton doctor ${config.id}`;
  const reason = explainNotReady(
    { ...state, lease, silent, head, obstacle },
    candidate,
    plan.kind === 'switchover' ? { ...moveKinds.planned, mayRenewHolder: true } : moveKinds.none,
  );
  if (reason !== null) {
    const message = `${nodeName(config, candidate)} is not ready: ${reason}`;
    throw new BatonError('CandidateNotReady', message, { fix });
  }
  return { head, reports: state.reports };
};

/** For every move, because the fence would stop the only node that can sign. */
const requireActiveKeys = async (
  deps: LastCheckDeps,
  { config, plan }: Move,
  signal: AbortSignal,
): Promise<void> => {
  const { candidate: node, holder } = plan;
  const reason = node === holder ? null : await checkCandidateKeys(deps, { config, node }, signal);
  if (reason === null) return;
  throw new BatonError('CandidateNotReady', `${nodeName(config, node)} is not ready: ${reason}`, {
    fix: `baton status ${config.id}`,
  });
};

const refuseWithoutHead = ({ id }: ValidatorConfig): BatonError =>
  new BatonError(
    'WatermarkUnknown',
    "too few vantages show the head of the chain, so the new holder's starting watermark could not be determined",
    { field: 'vantages', fix: `baton doctor ${id}` },
  );

/** @throws BatonError EvidenceImpossible. */
const requirePossibleProof = async (
  deps: LastCheckDeps,
  move: Move & { readonly silent: readonly string[]; readonly reports: Reports },
  signal: AbortSignal,
): Promise<void> => {
  const { config, plan, lease, reports, silent } = move;
  // Both records are advice: one that cannot be read shows no obstacle.
  const [client, fenceTest, confirmedSwitches] = await Promise.all([
    deps.records
      .readClient(config.id, plan.holder, signal)
      .catch(logAndReturn("Reading the holder's client", undefined)),
    deps.fenceTests
      .read(config.id, signal)
      .catch(logAndReturn('Reading the fence test', undefined)),
    readConfirmedSwitches(deps, config, signal),
  ]);
  const refusal = checkProofPossible({
    config,
    lease,
    reports,
    silent,
    confirmedSwitches,
    to: plan.candidate,
    fences: {
      ...uncheckedFences,
      hasStopObstacle: isStopObstacle(client?.setting),
      tests: fenceTest?.results ?? [],
    },
  });
  if (refusal) throw refusal;
};

/** A term in place is such a move too, but needs no proof. */
const checkPlannedMove = async (
  deps: LastCheckDeps,
  move: Move & { readonly silent: readonly string[] },
  signal: AbortSignal,
): Promise<void> => {
  const { config, plan } = move;
  const { head, reports } = await requireReadyCandidate(deps, move, signal);
  if (head === null) throw refuseWithoutHead(config);
  // The lease's proof, if it has one, is about the previous holder.
  const { evidence: _, ...lease } = move.lease;
  if (!isInPlace(plan)) await requirePossibleProof(deps, { ...move, lease, reports }, signal);
  const candidate = reports[plan.candidate];
  await requireStartingWatermark(deps, { config, lease, head, candidate }, signal);
};

/**
 * Repeats the probe and the standby's check of Assess, which are as old as the approval request.
 * @returns whether the validator signs.
 */
const checkApprovedFailover = async (
  deps: LastCheckDeps,
  move: Move,
  signal: AbortSignal,
): Promise<boolean> => {
  const { config, plan, lease } = move;
  const nodes = [plan.holder, plan.candidate];
  const [before, watchRecord, outage] = await Promise.all([
    readReports(deps, config.id, nodes, signal),
    deps.records
      .readWatch(config.id, homeVantage, signal)
      .catch(logAndReturn('Reading the watch record', undefined)),
    deps.records.journal
      .readOutage(config.id, homeVantage, signal)
      .catch(logAndReturn('Reading the outage', undefined)),
  ]);
  const [verdict, { silent }] = await Promise.all([
    probeUntilVerdict(
      deps,
      {
        config,
        requireNewBlock: true,
        halted: watchRecord?.state === 'halted',
        confirms: reportsUnitDead(before[plan.holder]) ? ['failing', 'healthy'] : ['failing'],
      },
      signal,
    ),
    wakeAndWaitForReports(
      deps,
      { config, nodes, watched: [plan.candidate], isPatient: true },
      signal,
    ),
  ]);
  if (verdict.state !== 'failing' && !isStandbySigning(before)) {
    const waitsFor = await findHaltCause(deps, { config, verdict, lease, reports: before }, signal);
    const report = await deps.records.readReport(config.id, plan.holder, signal);
    const isSilent = report?.sequence === before[plan.holder]?.sequence;
    const refusal = checkStillFailing(plan, {
      verdict: verdict.state,
      waitsFor,
      report,
      isSilent,
      isRelapsing: isRelapsing(getOngoingOutage(outage)?.probation, deps.clock.epochMs()),
    });
    if (refusal) throw refusal;
  }
  const obstacle = findObstacle(verdict, outage);
  const { head, reports } = await requireReadyCandidate(
    deps,
    { ...move, silent, obstacle },
    signal,
  );
  const acceptsView = hasOverride(plan, 'vantages') && verdict.head !== null;
  // A guard that reports its node down can hand over the last duty, which needs no estimate.
  if (!acceptsView && head === null && !reportsFailure(reports[plan.holder])) {
    throw refuseWithoutHead(config);
  }
  return verdict.state === 'healthy';
};

export interface LastCheckInput extends Move {
  readonly reports: ReleaseFacts['reports'];
  /** True if the move waited for approval, so that the findings of Assess are out of date. */
  readonly hasWaited: boolean;
  /** From `wakeGuards`. Empty for a failover. */
  readonly silent: readonly string[];
  readonly releaseFailure: ReleaseFailure | undefined;
}

/**
 * Throws if the move should not begin. The state machine ends such a move as `Refused`.
 * @returns whether it has probed the chain and seen the validator sign.
 * @throws BatonError CandidateNotReady, WatermarkUnknown, EvidenceImpossible, KeyMissing,
 * KeyServiceFailed, Recovered, Unobservable or ChainHalted.
 */
export const runLastCheck = async (
  deps: LastCheckDeps,
  input: LastCheckInput,
  signal: AbortSignal,
): Promise<boolean> => {
  const { config, plan, lease } = input;
  if (!wouldStopHolder(plan, lease)) return false;
  try {
    requireNoOwnKey(input, 'CandidateNotReady');
    await requireActiveKeys(deps, input, signal);
    const scope = getLastCheckScope(plan, lease);
    if (scope === 'none') return false;
    const refusal = checkReleaseFailure(plan, scope, input.releaseFailure);
    if (refusal) throw refusal;
    let isSigning = false;
    if (scope === 'planned') await checkPlannedMove(deps, input, signal);
    else if (input.hasWaited) isSigning = await checkApprovedFailover(deps, input, signal);
    if (isInPlace(plan)) await requirePassedTrial(deps, input, signal);
    return isSigning;
  } catch (error) {
    if (!(error instanceof BatonError) || error.code === 'LeaseUnreachable') throw error;
    // A duplicate of this invocation may have taken the term, and so caused what the check saw.
    if (!wouldStopHolder(plan, await deps.lease.read(config.id, signal))) return false;
    const start = { config, execution: plan.execution, cause: plan.cause };
    await releaseLimitSlot(
      deps,
      start,
      error.code === 'Recovered' ? 'Recovered' : 'CandidateNotReady',
      signal,
    );
    throw error;
  }
};
