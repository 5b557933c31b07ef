import {
  assessRequest,
  needsApproval,
  type Assessment,
} from '../../core/failover/assess/assess.ts';
import { assessListedMove } from '../../core/failover/assess/assess-listed.ts';
import type { AssessInput } from '../../core/failover/assess/assess-input.ts';
import { refuseRunningClaim } from '../../core/failover/assess/check-result.ts';
import { hashPlanBasis, createAttempt } from '../../core/failover/attempts.ts';
import { findUnsettledMove } from '../../core/failover/assess/unsettled.ts';
import type { BatchId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { endWithPeriod } from '../../core/format.ts';
import { readBatchState } from '../queries/batch.ts';
import { findLostMachine } from '../queries/incident.ts';
import { readMissedDuties } from '../queries/missed-duties.ts';
import { assess as contract } from './contract.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Task } from '../middleware/handler.ts';
import { releaseLimitSlot, checkHourlyLimit } from '../watch/hourly-limit.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { observe, type AssessDeps } from './assess-observe.ts';
import { awaitSilence } from './await-silence.ts';
import { findIncidentList } from './incident-list.ts';
import { createStepHandler } from '../middleware/throwaway.ts';
import * as make from '../middleware/make.ts';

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

/**
 * Another execution may take a term while this one waits for reports. Its fence then makes the
 * holder look unready, which is no fault to page for.
 */
const explainOvertaken = async (
  refused: Extract<Assessment, { decision: 'refused' }>,
  { config, lease, reports }: AssessInput,
  deps: Pick<Deps, 'lease'>,
  signal: AbortSignal,
): Promise<Assessment> => {
  const term = lease?.term ?? Infinity;
  const hasSeenNewerTerm = Object.values(reports).some((report) => (report?.floor ?? 0) > term);
  if (refused.code !== 'CandidateNotReady' || !hasSeenNewerTerm) return refused;
  const current = await deps.lease
    .read(config.id, signal)
    .catch(logAndReturn('Reading the lease again', undefined));
  const isMoving = current !== undefined && current.term > term && current.phase !== 'HELD';
  return isMoving ? { ...refused, ...refuseRunningClaim(current) } : refused;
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
    return explainOvertaken(assessment, state, deps, signal);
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
  if (input.suspect && !(await awaitSilence(deps, input.suspect, signal))) {
    await releaseLimitSlot(deps, { ...input, config: state.config }, 'Cancelled', signal);
    return {
      decision: 'refused',
      code: 'Cancelled',
      sentence:
        "Watch started this execution early, and the holder's guard was not silent after all.",
      next: `baton status ${input.validator}`,
      gates: assessment.gates,
    };
  }
  if (assessment.decision === 'refused') return assessment;
  const { plan, approvalRequired, approvalSeconds } = assessment;
  const unsettled = state.lease && findUnsettledMove(state.lease);
  const isOnlyOverride = state.lease && !needsApproval(state, state.lease, plan.candidate);
  const askedFor = isOnlyOverride ? plan.overrides?.map(({ kind }) => kind) : undefined;
  const move = {
    basis: hashPlanBasis(plan),
    to: plan.candidate,
    lowersFloor: plan.lower !== undefined,
    ...(approvalRequired && { answerByMs: deps.clock.epochMs() + approvalSeconds * 1_000 }),
    ...(askedFor && { askedFor }),
    ...(state.frozen && { fencesOnly: true }),
    ...(unsettled && { unsettled }),
  };
  const sequence = state.reports[plan.holder]?.sequence;
  const attempt = {
    ...createAttempt(input, startedMs),
    ...(plan.kind === 'switchover' && { planned: true }),
    ...(input.interrupted && { interrupted: input.interrupted }),
    ...(sequence !== undefined && { holderReport: { sequence, readMs: deps.clock.epochMs() } }),
    move,
  };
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
