import { parseFailedMove } from '../../../core/compat/legacy-text.ts';
import { nodeName } from '../../../core/config/config.ts';
import { describePowerCuts } from '../../../core/drain/moves.ts';
import type { DrainProgress } from '../../../core/drain/progress.ts';
import { formatMachineNames, getUndoCommand, nameList } from '../../../core/drain/record.ts';
import { getDecisionCommands } from '../../../core/approvals/decision.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import {
  countMoves,
  describeOrigin,
  describeRunning,
  formatMachinesAre,
  formatMoved,
  splitObstacles,
} from '../../../core/view/drains.ts';
import { endWithPeriod, formatNext, pluralize } from '../../../core/format.ts';
import { requireYes, type Context } from '../context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult, JsonOutput } from '../../io/output.ts';
import type { FleetState } from './fleet.ts';
import { followList, isOver, readListState, type ListState } from './follow.ts';
import { formatMoveTable, formatObstacles, formatPlan, type NodeNamer } from './format.ts';
import type { ListPlan, Obstacle } from './plan.ts';
import { sendDrainRequest } from './request.ts';
import type { moveListJson } from './json.ts';

/** What a drain and a return share: show the plan, ask, request, follow, and report the end. */

export interface ListOptions {
  readonly reason: string;
  readonly label?: readonly string[];
  readonly yes?: boolean;
  readonly dryRun?: boolean;
  readonly wait: boolean;
}

export interface ListRun {
  readonly context: Context;
  readonly options: ListOptions;
  readonly getName: NodeNamer;
  /** The command with its selection, which attaches to the list or plans what is left. */
  readonly again: string;
}

type MoveListJson = Extract<JsonOutput<typeof moveListJson>, { safeToReboot: boolean }>;

export interface ListResult extends CommandResult<typeof moveListJson> {
  readonly json: MoveListJson;
}

export const createNodeNamer = ({ configs }: FleetState): NodeNamer => {
  const byId = new Map(configs.map((config) => [config.id, config]));
  return (validator, node) => nodeName(byId.get(validator) ?? { nodes: [] }, node);
};

const toObstacleJson = (obstacle: Obstacle): MoveListJson['obstacles'][number] => {
  const { code, validator = null, message, next } = obstacle;
  return { code, validator, message, next };
};

/** The result if nothing is requested. */
export const toPlanResult = (
  plan: ListPlan,
  lines: readonly string[],
  state: 'planned' | 'done' | 'blocked',
): ListResult => ({
  lines,
  json: {
    id: null,
    kind: plan.kind,
    state,
    safeToReboot: false,
    attached: false,
    machines: plan.machines,
    moves: plan.moves.map(({ validator, from, to, wave, missedDuties }) => ({
      validator,
      from,
      to,
      wave,
      state: 'waiting',
      execution: null,
      message: missedDuties,
    })),
    approval: null,
    obstacles: plan.obstacles.map(toObstacleJson),
    next: plan.obstacles[0]?.next ?? null,
  },
  exitCode: plan.obstacles.length === 0 ? exitCodes.done : exitCodes.notReached,
});

interface Outcome {
  readonly state: DrainProgress['state'];
  readonly lines: readonly string[];
  readonly advice?: string;
  /** The bare command, for JSON. */
  readonly next: string | null;
}

const describeUnfinished = ({ again }: ListRun, progress: DrainProgress): Outcome => {
  const { drain, approval, state } = progress;
  const lines = [
    drain.end
      ? `The ${nameList(drain)} has stopped, and the moves under way are finishing.`
      : `${describeRunning(progress)} It continues without this command.`,
    ...(drain.kind === 'drain'
      ? [`${formatMachinesAre(drain.machines)} not safe to reboot yet.`]
      : []),
    ...(approval && !drain.end
      ? [`  an approver types: ${getDecisionCommands(approval).yes}`]
      : []),
  ];
  const advice = drain.end ? again : `${again}   (to stop it: baton cancel ${drain.id})`;
  return { state, lines, advice, next: again };
};

const describeSuccess = (progress: DrainProgress): Outcome => {
  const { drain, state } = progress;
  const counts = countMoves(progress);
  if (drain.kind === 'return')
    return { state, lines: [`Done: ${formatMoved(counts)}.`], next: null };
  const next = getUndoCommand(drain.machines);
  const moved = counts.total === 0 ? '' : ` ${formatMoved(counts)}.`;
  const lines = [`${formatMachinesAre(drain.machines)} safe to reboot.${moved}`];
  return { state, lines: [...lines, `  afterwards: ${next}`], next };
};

const describeFailure = (
  { again }: ListRun,
  progress: DrainProgress,
  obstacles: readonly Obstacle[],
): Outcome => {
  const { drain, moves } = progress;
  const isStopped = progress.state === 'stopped' || progress.state === 'cancelled';
  const counts = countMoves(progress);
  const { left, others } = splitObstacles(obstacles);
  const failed = moves.filter(({ state }) => state === 'failed');
  // Other moves of the wave can fail after the one that stopped the list.
  const first = drain.end && parseFailedMove(drain.end);
  const cause = failed.find(({ validator }) => validator === first) ?? failed[0];
  const remedy = isStopped ? (cause?.next ?? drain.end?.next) : undefined;
  // When Watch stops a list, its message begins with the count.
  const omitsCount = counts.total === 0 || progress.state === 'stopped';
  const verdict =
    drain.kind === 'drain'
      ? `${formatMachinesAre(drain.machines)} NOT safe to reboot.`
      : 'Not every validator is on its preferred node.';
  const lines = [
    omitsCount ? verdict : `${verdict} ${formatMoved(counts)}.`,
    ...(isStopped
      ? [`  The ${drain.kind} stopped: ${endWithPeriod(drain.end?.message ?? '')}`]
      : []),
    ...(remedy === undefined || remedy === again ? [] : [formatNext(remedy, { indent: 4 })]),
    ...formatObstacles(others),
    ...(left === null ? [] : [`  ${left}`]),
    `To plan what is left: ${again}`,
    ...(drain.kind === 'drain' ? [`To give up: ${getUndoCommand(drain.machines)}`] : []),
  ];
  return {
    state: isStopped ? progress.state : 'blocked',
    lines,
    next: remedy ?? others[0]?.next ?? again,
  };
};

/** Somebody may undo a drain between its end and this command's next read. */
const listUndone = ({ record, progress }: ListState, again: string): Obstacle[] => {
  const undone = progress.drain.machines.filter(
    ({ id }) => !record.exclusions.some(({ node }) => node === id),
  );
  const message = `The drain of ${formatMachineNames(undone)} was undone, so a validator may move there.`;
  return undone.length === 0 ? [] : [{ code: 'Undone', message, next: again }];
};

/** @param options.unlisted what keeps validators of a return out of its list. */
export const toListResult = (
  run: ListRun,
  listState: ListState,
  { attached, unlisted = [] }: { attached: boolean; unlisted?: readonly Obstacle[] },
): ListResult => {
  const { progress } = listState;
  const { drain, approval } = progress;
  const obstacles = [...listUndone(listState, run.again), ...progress.obstacles, ...unlisted];
  const isSuccess = ['safe', 'done'].includes(progress.state) && obstacles.length === 0;
  const describe = (): Outcome => {
    if (!isOver(progress)) return describeUnfinished(run, progress);
    return isSuccess ? describeSuccess(progress) : describeFailure(run, progress, obstacles);
  };
  const { state, lines, advice = null, next } = describe();
  const isWaiting = run.options.wait && run.options.dryRun !== true;
  const isAccepted = !isWaiting && drain.end === undefined;
  const cuts = describePowerCuts(drain, progress.moves, ({ validator, from }) =>
    run.getName(validator, from),
  );
  return {
    lines: cuts === null ? lines : [`! ${cuts}`, ...lines],
    next: advice,
    json: {
      id: drain.id,
      kind: drain.kind,
      state,
      safeToReboot: isSuccess && drain.kind === 'drain',
      attached,
      machines: drain.machines,
      moves: progress.moves.map(({ validator, from, to, wave, execution, ...move }) => ({
        validator,
        from,
        to,
        wave,
        state: move.state,
        execution,
        message: move.message ?? null,
        ...(move.wasPoweredOff && { poweredOff: true }),
      })),
      approval: approval
        ? {
            validator: approval.validator,
            plan: approval.planHash,
            expiresAtMs: approval.expiresAtMs,
          }
        : null,
      obstacles: obstacles.map(toObstacleJson),
      next,
    },
    exitCode: isSuccess || isAccepted ? exitCodes.done : exitCodes.notReached,
  };
};

const awaitList = async (
  { context, options, getName, again }: ListRun,
  id: BatchId,
): Promise<ListState> => {
  if (!options.wait || options.dryRun) return readListState(context, id);
  context.output.progress(
    `Ctrl-C or a closed terminal stops nothing. To follow it again: ${again}. To stop it: baton cancel ${id}`,
  );
  return followList(context, id, getName);
};

/** Follows a list that is already running. It needs no confirmation, because it changes nothing. */
export const attachToList = async (
  run: ListRun,
  id: BatchId,
  unlisted: readonly Obstacle[] = [],
): Promise<ListResult> => {
  const { context, getName } = run;
  const { drain, moves } = (await readListState(context, id)).progress;
  const lines = [
    `The ${nameList(drain)} is already running, with the plan that it started with. ${describeOrigin(drain)}`,
    ...formatMoveTable(moves, getName),
  ];
  context.output.progress(lines.join('\n'));
  return toListResult(run, await awaitList(run, id), { attached: true, unlisted });
};

const formatQuestion = ({ kind, machines, moves }: ListPlan): string =>
  kind === 'drain'
    ? `Drain ${formatMachineNames(machines)}?`
    : `Move ${pluralize(moves.length, 'validator')}?`;

export const startList = async (run: ListRun, plan: ListPlan): Promise<ListResult> => {
  const { context, options, getName } = run;
  const lines = formatPlan(plan, getName);
  if (options.dryRun) return toPlanResult(plan, [...lines, 'Nothing was changed.'], 'planned');
  context.output.progress(lines.join('\n'));
  await requireYes(context, options.yes, formatQuestion(plan));

  const { id, machines, reason, moves } = plan.batch;
  const request = { want: 'moves', id, kind: plan.kind, machines, reason, moves } as const;
  const { list } = await sendDrainRequest(context, request);
  // A drain finds its obstacles again when it ends.
  const unlisted = plan.kind === 'return' ? plan.obstacles : [];
  if (list?.attached) return attachToList(run, list.id, unlisted);
  context.output.progress(`Started the ${nameList(plan)} (${id}).`);
  return toListResult(run, await awaitList(run, id), { attached: false, unlisted });
};

export const formatSelection = (
  command: string,
  names: readonly string[],
  { label = [] }: ListOptions,
): string => [command, ...names, ...label.map((text) => `--label ${text}`)].join(' ');
