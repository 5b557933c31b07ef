import type { z } from 'zod';
import type { AssessInput } from '../../core/failover/assess/assess-input.ts';
import { isStalled } from '../../core/failover/assess/check-source.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { hashWithoutKeys } from '../../core/config/key-fields.ts';
import { reportsFailedTerm } from '../../core/watch/new-holder.ts';
import type { PlacementFacts } from '../../core/failover/placement/placement.ts';
import { isStillPlanned } from '../../core/failover/requests/planned-move.ts';
import { estimateHead, getReadiness, moveKinds } from '../../core/failover/readiness/standby.ts';
import { findObstacle } from '../../core/failover/readiness/stuck-standby.ts';
import { hasPendingKeys } from '../../core/safety/approved-term.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { missesLapse } from '../../core/failover/readiness/lapse-outlook.ts';
import { isMidMove } from '../../core/safety/resumption.ts';
import { epochMs, durationMs } from '../../core/safety/time.ts';
import { isAwaitingDuty } from '../../core/watch/recovery.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { evaluateSample, type VerdictState } from '../../core/watch/verdict.ts';
import { listSigningNeighbours } from '../queries/neighbours.ts';
import { readExcludedFor } from '../queries/placement.ts';
import { readEarlierVotes } from '../queries/recorded-votes.ts';
import { wakeAndWaitForReports, type Reports } from '../queries/reports.ts';
import { requireConfig, requireOwnedLease } from '../queries/validator.ts';
import type { assess as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import {
  hasFewVantages,
  probeAll,
  probeUntilVerdict,
  type FreshVerdict,
  type ProbeDeps,
} from '../watch/probe-vantages.ts';
import { findHaltCause } from '../watch/standstill.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { requireValidatorState } from '../queries/validator-state.ts';
import { getChainFacts, getChain } from '../../chains/registries/chains.ts';
import { reportsUnitDead, reportsCrashLoop } from '../../core/compat/down-kind.ts';
import { reportsDistress } from '../../core/compat/legacy-text.ts';

/** Gathers what Assess decides on. */

/** The window of a planned move, or null for a move that starts immediately. */
const readWindow = async (
  { validator, execution, notAfter }: z.output<typeof contract.input>,
  { records }: Pick<Deps, 'records'>,
  signal: AbortSignal,
): Promise<AssessInput['window']> =>
  notAfter === undefined
    ? null
    : {
        notAfterMs: epochMs(Date.parse(notAfter)),
        cancelled: !isStillPlanned(await records.readPlanned(validator, signal), execution),
      };

/**
 * The states of the first probe that confirm a failure. Watch has just seen missed duties, so one
 * more miss is enough. If the holder's guard reports that the validator is dead, `healthy` counts
 * too, because the probe may show its last signature. A new holder that reports its failure may not
 * have had a duty yet.
 */
const getConfirmingStates = async (
  { records }: Pick<Deps, 'records'>,
  { cause, onward }: z.output<typeof contract.input>,
  { config, lease }: Pick<AssessInput, 'config' | 'lease'>,
  signal: AbortSignal,
): Promise<VerdictState[]> => {
  if (!lease || (!onward && (cause.kind !== 'verdict' || lease.phase !== 'HELD'))) return [];
  const report = await records.readReport(lease.validator, lease.holder, signal);
  if (onward) {
    const cannotSign = !report?.signing && reportsFailedTerm(report, lease, getChainFacts(config));
    return cannotSign ? ['failing', 'healthy', 'unobservable'] : [];
  }
  return reportsUnitDead(report) ? ['failing', 'healthy'] : ['failing'];
};

/**
 * In the middle of a move nobody signs, so one probe is enough unless it shows a signature. Only a
 * new block then tells whether the fenced node is still signing.
 */
const probeMidMove = async (
  deps: ProbeDeps,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<FreshVerdict> => {
  const first = { memories: {}, agoMs: 0 };
  const round = await probeAll(deps, config, first, signal);
  const state = evaluateSample(round.sample, config.policy.verdict);
  return state === 'signing'
    ? probeUntilVerdict(deps, { config, requireNewBlock: true }, signal)
    : { ...round, state, hasFewVantages: hasFewVantages(round), hasMisses: true };
};

/**
 * Waits for all the nodes that could get the key, so that the preferred one wins even if it reports
 * last. A move in progress prefers its own candidate.
 */
const waitForCandidates = (
  deps: Pick<Deps, 'clock' | 'randomHex' | 'records' | 'lease'>,
  options: {
    config: ValidatorConfig;
    lease: Lease | undefined;
    to: NodeId | undefined;
    drains: NonNullable<PlacementFacts['drains']>;
    isPatient: boolean;
  },
  signal: AbortSignal,
): ReturnType<typeof wakeAndWaitForReports> => {
  const { config, lease, to, drains, isPatient } = options;
  const nodes = config.nodes.map(({ id }) => id);
  const isResumed = lease !== undefined && isMidMove(lease);
  const watched = nodes.filter((id) => (to ? id === to : isResumed || id !== lease?.holder));
  const isEnough = (reports: Reports, silent: readonly NodeId[]): boolean => {
    const facts = { config, lease, reports, silent };
    // This only ends the wait. The assessment reads the rest.
    const rest = { drains, loads: {}, quarantined: [], obstacle: null };
    const head = estimateHead({ ...facts, silent: [] }, undefined);
    const isReady = (node: NodeId): boolean =>
      watched.includes(node) &&
      getReadiness({ ...facts, ...rest, head }, node, moveKinds.manual).reason === null;
    const isPreferred = isResumed && !missesLapse({ config, lease, reports }, lease.candidate);
    if (isPreferred && isReady(lease.candidate)) return true;
    // A drained machine may be rebooting, and matters only to a failover that has no other.
    return silent.every((id) => drains[id] === 'drained') && (isPatient || watched.some(isReady));
  };
  return wakeAndWaitForReports(deps, { config, nodes, watched, isEnough, isPatient }, signal);
};

/** With too few vantages, the release depends on whether the holder can name its last duty. */
const observeView = async (
  deps: Pick<Deps, 'clock' | 'randomHex' | 'records' | 'lease' | 'chains'>,
  { config, lease, verdict }: { config: ValidatorConfig; lease: Lease; verdict: FreshVerdict },
  signal: AbortSignal,
): Promise<Pick<AssessInput, 'view' | 'silent'> | undefined> => {
  if (!verdict.hasFewVantages) return undefined;
  const nodes = [lease.holder];
  const [head, { silent }] = await Promise.all([
    deps.chains.getHead(config, signal),
    wakeAndWaitForReports(deps, { config, nodes, watched: nodes }, signal),
  ]);
  if (head !== null) return undefined;
  const few = verdict.hasMisses ? 'few-show-misses' : 'few';
  return { view: verdict.head === null ? 'none' : few, silent };
};

/** A failover must not wait long for what only adds a warning. */
const justificationMs = durationMs(3_000);

const observeStall = async (
  deps: Pick<Deps, 'clock' | 'randomHex' | 'records' | 'lease' | 'chains'>,
  { config, lease }: { config: ValidatorConfig; lease: Lease },
  signal: AbortSignal,
): Promise<AssessInput['stall']> => {
  if (getChainFacts(config).duty.kind !== 'eip3076') return undefined;
  const bounded = AbortSignal.any([signal, deps.clock.timeout(justificationMs)]);
  const justification = await deps.chains.getJustification?.(config, bounded);
  if (!justification || !isStalled(justification)) return undefined;
  const nodes = [lease.holder];
  const { reports, silent } = await wakeAndWaitForReports(
    deps,
    { config, nodes, watched: nodes },
    signal,
  );
  const report = reports[lease.holder];
  // Without a height, it is the beacon node that is down.
  const isClientDown =
    reportsCrashLoop(report) ||
    (reportsDistress(report, 'ValidatorDown') && report?.height !== null);
  // A client that has the keys exports its record only while it runs.
  const isReadable = getChain(config).guardSigns(config.chain) || !isClientDown;
  return { ...justification, hasRecord: silent.length === 0 && isReadable };
};

export type AssessDeps =
  | 'clock'
  | 'randomHex'
  | 'settings'
  | 'records'
  | 'approvals'
  | 'lease'
  | 'limits'
  | 'chains'
  | 'workflow'
  | 'tableCheck';

/** Probes the chain and reads the stored state. */
export const observe = async (
  input: z.output<typeof contract.input>,
  deps: Pick<Deps, AssessDeps>,
  signal: AbortSignal,
): Promise<AssessInput> => {
  const [{ config, hash }, lease, watchRecord, drains, approved] = await Promise.all([
    requireConfig(deps, input.validator, signal),
    input.onward
      ? requireOwnedLease(
          deps,
          { validator: input.validator, term: input.onward.term, claim: input.execution },
          signal,
        )
      : deps.lease.read(input.validator, signal),
    // Optional: without the watch record, a halted chain only takes longer to detect.
    deps.records
      .readWatch(input.validator, homeVantage, signal)
      .catch(logAndReturn('Reading the watch record', undefined)),
    readExcludedFor(deps, input.kind, signal),
    deps.records
      .readApprovedTerm(input.validator, signal)
      .catch(logAndReturn('Reading what the last approval covers', undefined)),
  ]);
  // A failover requested by an operator does not wait for a new block to show that the validator is
  // unhealthy. In RELEASED it does, because the verdict decides between settling and moving.
  const needsVerdict = input.cause.kind !== 'operator' || lease?.phase === 'RELEASED';
  const requireNewBlock = input.lowerFloor === true || (input.kind === 'failover' && needsVerdict);
  // Watch also starts an execution to settle a healthy term. One missed block must not turn that
  // into a failover.
  const maySettle = lease?.phase === 'RELEASED' && input.cause.kind === 'verdict' && !input.onward;
  const minMisses =
    maySettle && watchRecord?.state !== 'failing' ? config.policy.verdict.failing : 1;
  const halted = watchRecord?.state === 'halted';
  // Probe the chain and wait for the standbys' reports in parallel, because the validator is down
  // meanwhile.
  const [neighbours, verdict, guardStatus, stall] = await Promise.all([
    lease && listSigningNeighbours(deps, config, lease.holder, signal),
    lease && isMidMove(lease)
      ? probeMidMove(deps, config, signal)
      : getConfirmingStates(deps, input, { config, lease }, signal).then((confirms) =>
          probeUntilVerdict(deps, { config, requireNewBlock, halted, confirms, minMisses }, signal),
        ),
    waitForCandidates(
      deps,
      {
        config,
        lease,
        to: input.to,
        drains,
        isPatient: input.kind === 'switchover',
      },
      signal,
    ),
    lease?.phase === 'HELD' ? observeStall(deps, { config, lease }, signal) : undefined,
  ]);
  const partial =
    lease && input.kind === 'failover'
      ? await observeView(deps, { config, lease, verdict }, signal)
      : undefined;
  const isAutomaticMove =
    input.cause.kind !== 'operator' && lease !== undefined && !isMidMove(lease);
  const known = { lease, drains, ...(!isAutomaticMove && { outage: undefined }) };
  const [state, window] = await Promise.all([
    // After the verdict, which may take a while: its head must not be compared with older heights.
    requireValidatorState(deps, { config, known, execution: input.execution }, signal),
    readWindow(input, deps, signal),
  ]);
  const { reports, outage } = state;
  const awaited =
    input.lowerFloor === true ? await deps.chains.findAwaitedDuty(config, signal) : null;
  const earlierVotes =
    input.lowerFloor === true && lease
      ? await readEarlierVotes(deps, { lease, reports: Object.values(reports) }, signal)
      : [];
  const waitsFor = await findHaltCause(
    deps,
    { config, verdict, lease, reports: guardStatus.reports },
    signal,
  );

  return {
    ...state,
    configHash: hash,
    neighbours: neighbours ?? [],
    silent: partial
      ? [...guardStatus.silent.filter((id) => id !== lease?.holder), ...partial.silent]
      : guardStatus.silent,
    view: partial?.view,
    stall,
    approved,
    hasPendingKeys:
      lease !== undefined &&
      isMidMove(lease) &&
      hasPendingKeys({ approved, lease, configHash: hash, settingsHash: hashWithoutKeys(config) }),
    verdict: verdict.state,
    head: verdict.head,
    ...getChainFacts(config),
    waitsFor,
    obstacle: isAutomaticMove ? findObstacle(verdict, outage) : null,
    awaitsDuty: isAwaitingDuty(outage, {
      holder: lease && reports[lease.holder],
      lastMissed: verdict.lastMissed,
      nowMs: deps.clock.epochMs(),
    }),
    nowMs: deps.clock.epochMs(),
    request: {
      execution: input.execution,
      kind: input.kind,
      to: input.to,
      lowerFloor: input.lowerFloor,
      inPlace: input.inPlace,
      onward: input.onward,
      cause: input.cause,
    },
    awaited,
    earlierVotes,
    dryRun: deps.settings.dryRun,
    approvalAlways: deps.settings.approvalRequired,
    window,
  };
};
