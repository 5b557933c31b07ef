import { randomHex } from '../../../adapters/os/clock.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getExcludedNodes, type ListPurpose } from '../../../core/drain/record.ts';
import { listWaveNumbers } from '../../../core/drain/waves.ts';
import { createBatch, type Batch, type BatchMove } from '../../../core/failover/requests/batch.ts';
import {
  planMoves,
  type MoveGoal,
  type MovePlan,
  type MoveSubject,
} from '../../../core/failover/assess/plan-moves.ts';
import { batchId, type ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { findObstacles } from '../../../core/view/drains.ts';
import { readMissedDuties } from '../../../functions/queries/missed-duties.ts';
import { idleReportTimeoutMs, waitForNewReports } from '../../../functions/queries/reports.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import type { Context } from '../context.ts';
import type { FleetState } from './fleet.ts';

/** Works out the list of moves that the operator is shown, and that is then requested unchanged. */

export interface Obstacle {
  readonly code: string;
  readonly validator?: ValidatorId;
  readonly message: string;
  readonly next: string;
}

export interface ListedMove extends BatchMove {
  readonly wave: number;
  /** Null if the chain gives no estimate. */
  readonly missedDuties: string | null;
}

export interface ListPlan extends ListPurpose {
  /** What the stack will store, given that its parameters are as read. */
  readonly batch: Batch;
  readonly moves: readonly ListedMove[];
  readonly obstacles: readonly Obstacle[];
  /** The validators that will have no standby while the machines are drained. */
  readonly unprotected: readonly ValidatorId[];
  /** The stack's parameters, or null if the caller may not read them. */
  readonly parameters: Readonly<Record<string, string | undefined>> | null;
}

export interface ListGoal extends ListPurpose {
  readonly goal: MoveGoal;
}

const readMs = durationMs(10_000);
const concurrency = 100;
const reportPollMs = durationMs(1_000);
/** The survey notices a silent guard within this time. */
const surveyLagMs = 300_000;

/** A list may have stopped because its target died, which the stored reports do not show yet. */
const hasRecentFailure = ({ record }: FleetState, nowMs: number): boolean =>
  record.drains.some(({ end }) => end?.state === 'stopped' && nowMs - end.atMs < surveyLagMs);

const refreshReports = async (context: Context, subject: MoveSubject): Promise<MoveSubject> => {
  const { config, lease, reports: before = {} } = subject;
  const nodes = config.nodes.map(({ id }) => id);
  const watched = nodes.filter((id) => id !== lease?.holder);
  const options = { nodes, watched, before, withinMs: idleReportTimeoutMs, pollMs: reportPollMs };
  const signal = context.clock.timeout(durationMs(idleReportTimeoutMs + readMs));
  const fresh = await waitForNewReports(context, { validator: config.id, ...options }, signal);
  return { ...subject, ...fresh };
};

const chooseMoves = async (
  context: Context,
  fleet: FleetState,
  goal: MoveGoal,
): Promise<MovePlan> => {
  const excluded = getExcludedNodes(fleet.record);
  const plan = planMoves(fleet.subjects, goal, excluded);
  if (plan.moves.length === 0 || !hasRecentFailure(fleet, context.clock.epochMs())) return plan;
  context.output.progress('An earlier list of moves has stopped. Checking which standbys report…');
  const moving = new Set(plan.moves.map(({ validator }) => validator));
  const subjects = await Promise.all(
    fleet.subjects.map(async (subject) =>
      moving.has(subject.config.id) ? refreshReports(context, subject) : subject,
    ),
  );
  return planMoves(subjects, goal, excluded);
};

/** An active-active member cannot move, and need not while another member signs. */
const listPlanObstacles = (fleet: FleetState, list: ListGoal, plan: MovePlan): Obstacle[] => {
  const blocked = plan.blocked.filter(({ code }) => code !== 'ActiveActive');
  const covered = new Set([...plan.moves, ...blocked].map(({ validator }) => validator));
  const isOpen = (validator: ValidatorId): boolean =>
    !covered.has(validator) && (list.goal.validators?.includes(validator) ?? true);
  const others = findObstacles(fleet.facts, fleet.record, list);
  const frozen = plan.moves.length > 0 && fleet.frozen;
  return [
    ...(frozen ? [{ code: 'FleetFrozen', message: frozen.sentence, next: 'baton breaker' }] : []),
    ...blocked,
    ...others.filter(({ validator }) => validator === undefined || isOpen(validator)),
  ];
};

const listUnprotected = (fleet: FleetState, { machines }: ListGoal): ValidatorId[] => {
  const leaving = new Set(machines.map(({ id }) => id));
  const excluded = getExcludedNodes(fleet.record);
  const countLeft = ({ nodes }: ValidatorConfig): number =>
    nodes.filter(({ id }) => !leaving.has(id) && excluded[id] === undefined).length;
  return fleet.subjects
    .filter(({ config, lease }) => lease && config.nodes.some(({ id }) => leaving.has(id)))
    .filter(({ config }) => countLeft(config) === 1)
    .map(({ config }) => config.id);
};

/** @throws BatonError if the list is too long, or nobody could approve one of its moves. */
export const planList = async (
  context: Context,
  fleet: FleetState,
  list: ListGoal,
): Promise<ListPlan> => {
  const { clock, stackReader } = context;
  const { kind, machines, reason } = list;
  const [plan, requester, parameters] = await Promise.all([
    chooseMoves(context, fleet, list.goal),
    context.whoAmI(),
    stackReader
      .parameters(clock.timeout(readMs))
      .catch(logAndReturn('Reading the parameters of the stack', null)),
  ]);
  const approvalAlways = parameters?.['ApprovalRequired'] === 'true';
  const chainSignal = clock.timeout(readMs);
  const proposed = await mapConcurrently(plan.moves, concurrency, async (move) => {
    const { config, hash } = await requireConfig(context, move.validator);
    const missedDuties = await readMissedDuties(context, config, chainSignal);
    return { ...move, config, configHash: hash, approvalAlways, missedDuties };
  });
  const batch = createBatch({
    id: batchId.parse(randomHex(6)),
    kind,
    machines: machines.map(({ id }) => id),
    requester,
    reason,
    moves: proposed,
    nowMs: clock.epochMs(),
  });
  const waves = listWaveNumbers(batch.moves.length);
  const missed = new Map(proposed.map((move) => [move.validator, move.missedDuties]));
  return {
    kind,
    machines,
    reason,
    batch,
    moves: batch.moves.map((move, index) => ({
      ...move,
      wave: waves[index] ?? 1,
      missedDuties: missed.get(move.validator) ?? null,
    })),
    obstacles: listPlanObstacles(fleet, list, plan),
    unprotected: listUnprotected(fleet, list),
    parameters,
  };
};
