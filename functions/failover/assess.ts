import type { z } from 'zod';
import { assessRequest, type Assessment } from '../../core/failover/assess/assess.ts';
import { assessListedMove } from '../../core/failover/assess/assess-listed.ts';
import type { AssessInput } from '../../core/failover/assess/assess-input.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { hashPlanBasis, createAttempt } from '../../core/failover/attempts.ts';
import type { PlacementFacts } from '../../core/failover/placement/placement.ts';
import { isStillPlanned } from '../../core/failover/requests/planned-move.ts';
import { estimateHead, getReadiness, moveKinds } from '../../core/failover/readiness/standby.ts';
import { findObstacle } from '../../core/failover/readiness/stuck-standby.ts';
import { findUnsettledMove } from '../../core/failover/assess/unsettled.ts';
import { reportsUnitDead } from '../../core/compat/legacy-text.ts';
import type { BatchId, NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { isMidMove } from '../../core/safety/resumption.ts';
import { epochMs, durationMs } from '../../core/safety/time.ts';
import { endWithPeriod } from '../../core/format.ts';
import { isAwaitingDuty } from '../../core/watch/recovery.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { evaluateSample, type VerdictState } from '../../core/watch/verdict.ts';
import { readBatchState } from '../queries/batch.ts';
import { findLostMachine } from '../queries/incident.ts';
import { readMissedDuties } from '../queries/missed-duties.ts';
import { listSigningNeighbours } from '../queries/neighbours.ts';
import { readExcludedFor } from '../queries/placement.ts';
import { readEarlierVotes } from '../queries/recorded-votes.ts';
import { wakeAndWaitForReports, type Reports } from '../queries/reports.ts';
import { requireConfig, requireOwnedLease } from '../queries/validator.ts';
import { assess as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Task } from '../middleware/handler.ts';
import { releaseLimitSlot, checkHourlyLimit } from '../watch/hourly-limit.ts';
import {
  probeAll,
  probeUntilVerdict,
  type FreshVerdict,
  type ProbeDeps,
} from '../watch/probe-vantages.ts';
import { findHaltCause } from '../watch/standstill.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { findIncidentList } from './incident-list.ts';
import { createStepHandler } from './throwaway.ts';
import { requireValidatorState } from '../queries/validator-state.ts';
import { getChainFacts } from '../../chains/registry.ts';
import * as make from '../middleware/make.ts';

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
 * too, because the probe may show its last signature.
 */
const getConfirmingStates = async (
  { records }: Pick<Deps, 'records'>,
  { cause, onward }: z.output<typeof contract.input>,
  lease: Lease | undefined,
  signal: AbortSignal,
): Promise<VerdictState[]> => {
  if (cause.kind !== 'verdict' || onward || lease?.phase !== 'HELD') return [];
  const report = await records.readReport(lease.validator, lease.holder, signal);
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
  const { sample, head, waitsFor, upgradeHeight } = await probeAll(deps, config, first, signal);
  const state = evaluateSample(sample, config.policy.verdict);
  return state === 'signing'
    ? probeUntilVerdict(deps, { config, requireNewBlock: true }, signal)
    : { state, head, waitsFor, upgradeHeight };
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
  // A drained machine may be rebooting, and cannot be chosen anyway.
  const eligible = nodes.filter((id) => id === lease?.holder || drains[id] !== 'drained');
  if (to !== undefined || !lease || !isMidMove(lease)) {
    const watched = eligible.filter((id) => (to === undefined ? id !== lease?.holder : id === to));
    return wakeAndWaitForReports(deps, { config, nodes, watched, isPatient }, signal);
  }
  const node = lease.candidate;
  const isEnough = (reports: Reports, silent: readonly NodeId[]): boolean => {
    const facts = { config, lease, reports, silent };
    // This only ends the wait. The candidate has its place, and the assessment reads the rest.
    const rest = { drains, loads: {}, quarantined: [], obstacle: null };
    const head = estimateHead({ ...facts, silent: [] }, undefined);
    return getReadiness({ ...facts, ...rest, head }, node, moveKinds.manual).reason === null;
  };
  return wakeAndWaitForReports(deps, { config, nodes, watched: eligible, isEnough }, signal);
};

type AssessDeps =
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
const observe = async (
  input: z.output<typeof contract.input>,
  deps: Pick<Deps, AssessDeps>,
  signal: AbortSignal,
): Promise<AssessInput> => {
  const [{ config, hash }, lease, watchRecord, drains] = await Promise.all([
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
  const [neighbours, verdict, guardStatus] = await Promise.all([
    lease && listSigningNeighbours(deps, config, lease.holder, signal),
    lease && isMidMove(lease)
      ? probeMidMove(deps, config, signal)
      : getConfirmingStates(deps, input, lease, signal).then((confirms) =>
          probeUntilVerdict(deps, { config, requireNewBlock, halted, confirms, minMisses }, signal),
        ),
    waitForCandidates(
      deps,
      { config, lease, to: input.to, drains, isPatient: input.kind === 'switchover' },
      signal,
    ),
  ]);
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
    silent: guardStatus.silent,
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

/** A failover goes on without a list that cannot be read, because its validator is down. */
const assessInBatch = async (
  state: AssessInput,
  batch: BatchId,
  deps: Pick<Deps, AssessDeps>,
  signal: AbortSignal,
): Promise<Assessment> => {
  const stored = await readBatchState(deps, batch, signal).catch((error: unknown) => {
    if (state.request.kind === 'switchover') throw error;
    return logAndReturn('Reading the list of moves', undefined)(error);
  });
  return assessListedMove(state, stored);
};

/** Lets core decide, and applies the hourly limit. A refusal is a result, not an error. */
const decide = async (
  state: AssessInput,
  requestedBatch: BatchId | undefined,
  deps: Pick<Deps, AssessDeps>,
  signal: AbortSignal,
): Promise<Assessment> => {
  const { config, request, lease } = state;
  const isAutomatic = request.kind === 'failover' && request.cause.kind !== 'operator';
  const incident =
    isAutomatic && lease?.phase === 'HELD'
      ? await findLostMachine(deps, config, lease.holder, signal)
      : undefined;
  const batch = incident
    ? await findIncidentList(deps, { incident, state }, signal).catch(
        logAndReturn('Planning the failovers of the lost machine', undefined),
      )
    : requestedBatch;
  // The move onward from a target that does not sign is on no list.
  const assessment =
    batch === undefined || request.onward
      ? assessRequest(state)
      : await assessInBatch(state, batch, deps, signal);
  // This execution has already moved the key, so it keeps its slot in the hourly limit.
  if (request.onward) return assessment;
  const startRequest = { config, execution: request.execution, cause: request.cause };
  if (assessment.decision === 'refused') {
    await releaseLimitSlot(deps, startRequest, assessment.code, signal);
    return assessment;
  }
  // The execution that began the move has been counted.
  if (assessment.plan.resumes) return assessment;
  const limitReason = await checkHourlyLimit(deps, { ...startRequest, incident }, signal);
  if (limitReason === null) return assessment;
  return {
    decision: 'refused',
    code: 'HeldBack',
    sentence: limitReason,
    next: 'baton breaker',
    gates: assessment.gates,
  };
};

/** The longest that a failover waits for its journal entry to be written. */
const journalTimeoutMs = durationMs(1_500);

/**
 * Decides whether to proceed, and records a plan as an attempt. Refusals are recorded by Conclude.
 */
export const assess: Task<typeof contract, AssessDeps> = async (input, deps, signal) => {
  const startedMs = deps.clock.epochMs();
  const state = await observe(input, deps, signal);
  const assessment = contract.output.parse(await decide(state, input.batch, deps, signal));
  if (assessment.decision === 'refused') return assessment;
  const { plan, approvalRequired, approvalSeconds } = assessment;
  const unsettled = state.lease && findUnsettledMove(state.lease);
  const move = {
    basis: hashPlanBasis(plan),
    to: plan.candidate,
    lowersFloor: plan.lower !== undefined,
    ...(approvalRequired && { answerByMs: deps.clock.epochMs() + approvalSeconds * 1_000 }),
    ...(state.frozen && { fencesOnly: true }),
    ...(unsettled && { unsettled }),
  };
  const attempt = { ...createAttempt(input, startedMs), move };
  const [missed] = await Promise.all([
    plan.kind === 'switchover' ? readMissedDuties(deps, state.config, signal) : null,
    deps.records.journal
      .recordAttempt(
        plan.validator,
        attempt,
        AbortSignal.any([signal, deps.clock.timeout(journalTimeoutMs)]),
      )
      .catch(logAndReturn('Recording the attempt', undefined)),
  ]);
  if (missed === null) return assessment;
  const sentence = `${endWithPeriod(assessment.sentence)} ${missed}`.slice(0, 2_000);
  return { ...assessment, sentence };
};

export const handler = createStepHandler({ name: 'Assess', ...contract, warm: 'config' }, assess, {
  clock: make.clock,
  randomHex: make.randomHex,
  settings: make.settings,
  records: make.records,
  approvals: make.approvals,
  lease: make.lease,
  limits: make.limits,
  chains: make.chains,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  metrics: make.metrics,
});
