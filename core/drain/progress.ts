import { isPending } from '../approvals/decision.ts';
import type { Batch } from '../failover/requests/batch.ts';
import type { WaitingRecord } from '../safety/approval.ts';
import type { EpochMs } from '../safety/time.ts';
import { listMoveProgress, type MoveFacts, type MoveProgress } from './moves.ts';
import { listObstacles, type DrainObstacle, type MachineFacts } from './obstacles.ts';
import {
  drainEndStates,
  getExcludedNodes,
  listExcludedMachines,
  type Drain,
  type DrainRecord,
} from './record.ts';

/** How far a drain or a return has come, for the command line, the console and Watch. */

export interface DrainFacts {
  readonly record: DrainRecord;
  readonly drain: Drain;
  readonly batch: Batch;
  /** By validator. */
  readonly moves: ReadonlyMap<string, MoveFacts>;
  /** The latest approval request of the lead's validator, while the lead has not taken its term. */
  readonly approval: WaitingRecord | undefined;
  /** Null for a return, after an undo, and while a running drain has moves left. */
  readonly machines: MachineFacts | null;
  readonly nowMs: EpochMs;
}

/** `checking`: every move has finished, and Watch has not recorded the end yet. */
export const drainStates = ['awaiting-approval', 'moving', 'checking', ...drainEndStates] as const;
export type DrainState = (typeof drainStates)[number];

export interface DrainProgress {
  /** The stored entry. `drain.end` is set once no further move starts. */
  readonly drain: Drain;
  /** `safe` only if Watch has recorded that, and nothing has come in the way since. */
  readonly state: DrainState;
  readonly moves: readonly MoveProgress[];
  /** The latest wave that has begun, from 1. It is 0 for a list without moves. */
  readonly wave: number;
  readonly waves: number;
  /** Set while approvers are asked. */
  readonly approval: WaitingRecord | undefined;
  /** What is in the way now. Empty while a running drain has moves left. */
  readonly obstacles: readonly DrainObstacle[];
}

export const isUnfinishedMove = ({ state }: MoveProgress): boolean =>
  state === 'waiting' || state === 'moving';

const getState = ({
  drain,
  moves,
  approval,
  obstacles,
}: Pick<DrainProgress, 'drain' | 'moves' | 'approval' | 'obstacles'>): DrainState => {
  if (drain.end?.state === 'safe' && obstacles.length > 0) return 'blocked';
  if (drain.end) return drain.end.state;
  if (approval) return 'awaiting-approval';
  const isFinished = moves.every(({ state }) => state === 'moved' || state === 'skipped');
  return isFinished ? 'checking' : 'moving';
};

export const getDrainProgress = (facts: DrainFacts): DrainProgress => {
  const { record, drain, batch, machines, nowMs } = facts;
  const moves = listMoveProgress({ drain, batch, facts: facts.moves, nowMs });
  const isAsked =
    facts.approval !== undefined &&
    facts.approval.execution === moves[0]?.execution &&
    isPending(facts.approval, nowMs);
  const scope = { ...drain, machines: listExcludedMachines(record, drain) };
  const parts = {
    drain,
    moves,
    approval: isAsked ? facts.approval : undefined,
    obstacles: machines
      ? listObstacles(machines, { drain: scope, excluded: getExcludedNodes(record) })
      : [],
  };
  const isUndone = drain.kind === 'drain' && scope.machines.length === 0;
  return {
    ...parts,
    state: isUndone ? 'cancelled' : getState(parts),
    wave: moves[drain.started - 1]?.wave ?? 0,
    waves: moves.at(-1)?.wave ?? 0,
  };
};
