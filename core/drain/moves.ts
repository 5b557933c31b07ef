import type { Attempt } from '../failover/attempts.ts';
import { isDrainMove } from '../failover/execution-names.ts';
import { getMoveExecution, type Batch, type BatchMove } from '../failover/requests/batch.ts';
import { formatList } from '../format.ts';
import type { ExecutionName } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { Drain } from './record.ts';
import { listWaveNumbers } from './waves.ts';

/** Derives the state of each move of a list from its validator's lease and journal. */

export interface MoveFacts {
  readonly lease: Lease | undefined;
  /** The journal's entry for the move's execution. Not needed if `isSettledByMove`. */
  readonly attempt?: Attempt | undefined;
  /** True if the validator's history shows that the execution settled a term. */
  readonly wasSettled?: boolean;
  /** True if the validator has no duties. Needed only if the execution ended after its release. */
  readonly isInactive?: boolean;
  /** Set if one of the validator's items is malformed. */
  readonly malformed?: string;
}

/**
 * - `waiting`: its turn has not come.
 * - `moving`: its turn has come, and the validator does not sign on its new node yet.
 * - `moved`: it signs there. The old holder may still be in quarantine.
 * - `skipped`: something else has moved or retired the validator since the list was made.
 * - `not-started`: the list ended before its turn.
 */
export const moveStates = [
  'waiting',
  'moving',
  'moved',
  'skipped',
  'failed',
  'not-started',
] as const;
export type MoveState = (typeof moveStates)[number];

interface MoveOutcome {
  readonly state: MoveState;
  /** Why it failed, was skipped or is unconfirmed. */
  readonly message?: string;
  /** The command to run after a failure. */
  readonly next?: string;
}

export interface MoveProgress extends BatchMove, MoveOutcome {
  readonly execution: ExecutionName;
  /** Counted from 1. */
  readonly wave: number;
  /** The proof against the node that it left was that its machine was off. */
  readonly wasPoweredOff?: boolean;
}

/**
 * True for a move that was refused before it took a term. Its validator still signs, and the list's
 * own notice gives the reason once for the whole wave.
 */
export const isReportedByDrain = ({ execution, end }: Attempt, lease: Lease | undefined): boolean =>
  isDrainMove(execution) &&
  lease?.claim !== execution &&
  ['ApprovalInvalid', 'PlanChanged', 'Refused'].includes(end?.name ?? '');

export const isSettledByMove = (
  lease: Lease | undefined,
  { to }: BatchMove,
  execution: ExecutionName,
): boolean => lease?.claim === execution && lease.phase === 'HELD' && lease.holder === to;

const isProvenOff = (
  lease: Lease | undefined,
  { from, execution }: Pick<MoveProgress, 'from' | 'execution'>,
): boolean =>
  lease?.evidence?.kind === 'powered-off' &&
  lease.evidence.node === from &&
  lease.claim === execution;

/** Null unless a move of the list has cut a machine's power. */
export const describePowerCuts = (
  { kind }: Pick<Drain, 'kind'>,
  moves: readonly MoveProgress[],
  getName: (move: MoveProgress) => string,
): string | null => {
  const names = [...new Set(moves.filter(({ wasPoweredOff }) => wasPoweredOff).map(getName))];
  if (names.length === 0) return null;
  const when = kind === 'drain' ? ' once the drain is undone' : '';
  return `Baton cut the power of ${formatList(names)}, which did not confirm a stop in time. With policy.powerOn it restores the power${when}; otherwise you must.`;
};

/** How an execution ends when another one has taken the validator's term. */
const overtakenEnds: readonly string[] = [
  'ApprovalInvalid',
  'Joined',
  'PlanChanged',
  'Refused',
  'Replaced',
  'StaleTerm',
  'Withdrawn',
];

/** An execution that was started has recorded its plan or its refusal by then. */
const firstRecordMs = 90_000;

const toFailure = (end: NonNullable<Attempt['end']>): MoveOutcome => ({
  state: 'failed',
  message: end.what,
  next: end.next,
});

const evaluateOvertaken = ({ lease, attempt, wasSettled }: MoveFacts): MoveOutcome => {
  const end = attempt?.end;
  if (end && end.name !== 'Done' && !overtakenEnds.includes(end.name)) return toFailure(end);
  if (wasSettled === true || end?.name === 'Done') return { state: 'moved' };
  const message = lease ? `${lease.claim} took its term first.` : 'It has no lease any more.';
  return { state: 'skipped', message };
};

const evaluateMove = (
  move: BatchMove & { readonly execution: ExecutionName },
  facts: MoveFacts,
  untouched: MoveState,
): MoveOutcome => {
  const { execution } = move;
  const { lease, attempt } = facts;
  if (facts.malformed !== undefined) {
    return { state: 'failed', message: facts.malformed, next: `baton status ${move.validator}` };
  }
  if (isSettledByMove(lease, move, execution)) return { state: 'moved' };
  const ownsTerm = lease?.claim === execution;
  if (ownsTerm && facts.isInactive === true && lease.holder === move.to) {
    return { state: 'moved', message: 'It has no duties, so no signature confirms the move.' };
  }
  if (!ownsTerm && lease?.term !== move.term) return evaluateOvertaken(facts);
  if (attempt?.end) return toFailure(attempt.end);
  if (ownsTerm && lease.phase === 'HELD') {
    const message = 'It did not sign on its new node, and now signs on another.';
    return { state: 'failed', message, next: `baton explain ${execution}` };
  }
  return { state: ownsTerm || attempt ? 'moving' : untouched };
};

/** @param options.facts by validator. Without facts, a move's state follows from its turn. */
export const listMoveProgress = (options: {
  readonly drain: Drain;
  readonly batch: Batch;
  readonly facts: ReadonlyMap<string, MoveFacts>;
  readonly nowMs: number;
}): MoveProgress[] => {
  const { drain, batch, facts, nowMs } = options;
  const waves = listWaveNumbers(batch.moves.length);
  const getUntouchedState = (index: number): MoveState => {
    const hadTurn = index < drain.started;
    if (!drain.end) return hadTurn ? 'moving' : 'waiting';
    return hadTurn && nowMs - drain.advancedAtMs < firstRecordMs ? 'moving' : 'not-started';
  };
  return batch.moves.map((listed, index) => {
    const move = { ...listed, execution: getMoveExecution(batch, listed), wave: waves[index] ?? 1 };
    const known = facts.get(move.validator);
    const untouched = getUntouchedState(index);
    return {
      ...move,
      ...(known ? evaluateMove(move, known, untouched) : { state: untouched }),
      ...(isProvenOff(known?.lease, move) && { wasPoweredOff: true }),
    };
  });
};
