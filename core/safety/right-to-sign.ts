import type { NodeId, Term } from './ids.ts';
import type { Lease } from './lease.ts';
import { addMs, durationMs, monotonicMs, type DurationMs, type MonotonicMs } from './time.ts';
import { usablePromiseMs, type Timing } from './timing.ts';

/**
 * The guard's rule for when this node may sign, as a pure state machine.
 *
 * A failed node may be unreachable, so it must stop without being told to. Each successful read of
 * the lease lets it sign until `start of that read + leaseMs − stopMs`. If reads fail, that
 * deadline passes. If a read shows another holder or a newer term, the node stops immediately.
 */
export interface HoldState {
  readonly node: NodeId;
  /** A read of an older term is stale, and is ignored. */
  readonly highestTermSeen: number;
  /**
   * The highest term that this node has relinquished. It never signs in that term or an earlier one
   * again.
   */
  readonly relinquished: number;
  /** The term that this node holds, or null. */
  readonly term: Term | null;
  /**
   * When the gate must close, on this machine's monotonic clock. Null exactly when `term` is null.
   */
  readonly deadlineMs: MonotonicMs | null;
}

export interface HoldTiming {
  readonly leaseMs: DurationMs;
  readonly stopMs: DurationMs;
}

export interface HoldStep {
  readonly state: HoldState;
  /**
   * What the guard must do with the gate.
   * - `open`: it may open for `state.term`.
   * - `close`: it must close immediately.
   * - `keep`: the node still holds its term.
   * - `stay-closed`: the node holds no term.
   * - `ignore`: the read was stale.
   */
  readonly action: 'ignore' | 'keep' | 'open' | 'close' | 'stay-closed';
  /** The term to relinquish after the guard has verified that nothing can sign, or null. */
  readonly relinquish: Term | null;
  readonly message: string;
}

export const createHoldState = (
  node: NodeId,
  persisted: { relinquished: number; highestTermSeen: number },
): HoldState => ({
  node,
  highestTermSeen: Math.max(persisted.highestTermSeen, persisted.relinquished),
  relinquished: persisted.relinquished,
  term: null,
  deadlineMs: null,
});

/**
 * Continues the term of a client that the previous guard left signing, until a read shows any other.
 * The deadline has already passed, so this gives no right to an armed guard.
 */
export const onAdopted = (state: HoldState, term: Term, nowMs: MonotonicMs): HoldState => ({
  ...state,
  term,
  deadlineMs: nowMs,
});

/** True if the lease names this node as the holder, in a term that it has not relinquished. */
const isHolder = (lease: Lease, state: HoldState): boolean =>
  lease.holder === state.node && lease.term > state.relinquished;

const dropTerm = (state: HoldState, highestTermSeen: number): HoldState => ({
  ...state,
  highestTermSeen,
  term: null,
  deadlineMs: null,
});

/**
 * Applies one strongly consistent read of the lease.
 * @param read `sentMs` is when the request was *sent*, because the response may be that old.
 */
export const onRead = (
  state: HoldState,
  read: { sentMs: MonotonicMs; lease: Lease | undefined },
  timing: HoldTiming,
): HoldStep => {
  const { lease } = read;
  const wasHolding = state.term !== null;
  if (lease === undefined) {
    return {
      state: dropTerm(state, state.highestTermSeen),
      action: wasHolding ? 'close' : 'stay-closed',
      relinquish: null,
      message: 'There is no lease: nobody may sign.',
    };
  }
  if (lease.term < state.highestTermSeen) {
    return {
      state,
      action: 'ignore',
      relinquish: null,
      message: `A read of term ${lease.term} is older than term ${state.highestTermSeen}.`,
    };
  }
  const namesThisNode = isHolder(lease, state);
  const isSettled = lease.phase === 'HELD' || lease.phase === 'RELEASED';
  if (!namesThisNode || !isSettled) {
    // In FENCING and FENCED the holder is being fenced, and must relinquish the term.
    const relinquish = namesThisNode ? lease.term : null;
    const reason =
      relinquish === null
        ? `${lease.holder} is the holder of term ${lease.term} (${lease.phase})`
        : `term ${lease.term} fences this node`;
    return {
      state: dropTerm(state, lease.term),
      action: wasHolding ? 'close' : 'stay-closed',
      relinquish,
      message: `May not sign: ${reason}.`,
    };
  }
  const deadlineMs = addMs(read.sentMs, durationMs(timing.leaseMs - timing.stopMs));
  if (state.term === lease.term) {
    const extendedMs = monotonicMs(Math.max(state.deadlineMs ?? deadlineMs, deadlineMs));
    return {
      state: { ...state, highestTermSeen: lease.term, deadlineMs: extendedMs },
      action: 'keep',
      relinquish: null,
      message: `Holds term ${lease.term}.`,
    };
  }
  if (wasHolding) {
    return {
      state: dropTerm(state, lease.term),
      action: 'close',
      relinquish: null,
      message: `Term ${lease.term} is newer than the one held: closes first, then opens for it.`,
    };
  }
  return {
    state: { ...state, highestTermSeen: lease.term, term: lease.term, deadlineMs },
    action: 'open',
    relinquish: null,
    message: `May sign in term ${lease.term}.`,
  };
};

/** The gate checks this before it signs, and again before the signature leaves the node. */
export const maySign = (state: HoldState, nowMs: MonotonicMs): boolean =>
  state.term !== null && state.deadlineMs !== null && nowMs < state.deadlineMs;

/**
 * Extends the deadline after a round in which every peer promised not to take over (policy `ask`).
 * A peer counts its promise from its response. The holder counts from the start of the round, which
 * is earlier and therefore safe. An expired deadline is never extended.
 */
export const onPromises = (
  state: HoldState,
  round: { term: Term; sentMs: MonotonicMs; promiseMs: DurationMs },
  timing: Pick<Timing, 'drift' | 'stopMs' | 'marginMs'>,
  nowMs: MonotonicMs,
): HoldState => {
  if (state.term !== round.term || !maySign(state, nowMs)) return state;
  const untilMs = addMs(round.sentMs, usablePromiseMs(round.promiseMs, timing));
  return { ...state, deadlineMs: monotonicMs(Math.max(Number(state.deadlineMs), untilMs)) };
};

/**
 * Drops the term if the deadline has passed without a successful read. It is not relinquished,
 * because no newer term was seen, so a later read can open the gate again.
 */
export const onDeadline = (state: HoldState, nowMs: MonotonicMs): HoldStep => {
  if (state.term === null) {
    return { state, action: 'stay-closed', relinquish: null, message: 'Holds nothing.' };
  }
  if (maySign(state, nowMs)) {
    return { state, action: 'keep', relinquish: null, message: `Holds term ${state.term}.` };
  }
  return {
    state: dropTerm(state, state.highestTermSeen),
    action: 'close',
    relinquish: null,
    message: `The lease could not be read in time: closes term ${state.term}.`,
  };
};

/**
 * Drops the term because this guard cannot prove that it is its node's only guard (sole-writer.ts).
 * It is not relinquished, because no newer term was seen.
 */
export const onUnproven = (state: HoldState, reason: string): HoldStep => ({
  state: dropTerm(state, state.highestTermSeen),
  action: state.term === null ? 'stay-closed' : 'close',
  relinquish: null,
  message: reason,
});

/**
 * Call this after the table has acknowledged the relinquish. Only a later term opens the gate
 * again.
 */
export const onRelinquished = (state: HoldState, term: Term): HoldState => ({
  ...state,
  relinquished: Math.max(state.relinquished, term),
  highestTermSeen: Math.max(state.highestTermSeen, term),
});
