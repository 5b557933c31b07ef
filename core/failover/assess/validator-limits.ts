import type { Lease } from '../../safety/lease.ts';
import { dayMs } from '../../safety/time.ts';
import type { DutyNumbering } from '../../safety/watermark.ts';
import { findUnsettledMove, getVerifyLimitMs, listUnsettledMoves } from './unsettled.ts';
import { isDrill, isDrainMove } from '../execution-names.ts';
import type { ValidatorState } from '../readiness/validator-state.ts';

/**
 * The limits that keep Baton from moving one validator back and forth by itself. Assess applies
 * them, and Watch plans its retries by them.
 */

export interface LimitFacts extends Pick<ValidatorState, 'config' | 'history' | 'attempts'> {
  readonly lease: Lease | undefined;
  readonly duty?: DutyNumbering;
}

/** Each end is in the past if its limit does not apply. */
export interface ValidatorLimits {
  /** The times of the failovers within a day, newest first. */
  readonly failoversMs: readonly number[];
  readonly unsignedInARow: number;
  readonly coolDownMs: number;
  readonly coolDownEndMs: number;
  /** Infinity after too many failovers without a signature. */
  readonly dailyEndMs: number;
  /** A new holder whose execution ended early has until then for its first signature. */
  readonly verifyEndMs: number;
}

/**
 * After this many failovers in a row without a signature, the nodes are not the cause. The daily
 * limit alone would move a jailed validator every day.
 */
export const maxUnsignedInARow = 3;

/** It doubles with each failover in a day: moving faster does not fix a validator that keeps failing. */
export const coolDownAfter = (coolDownMs: number, failovers: number): number =>
  Math.min(dayMs, coolDownMs * 2 ** Math.max(0, failovers - 1));

/** The names identify the planned moves that an earlier release recorded. */
const isPlanned = ({ attempts }: LimitFacts, execution: string): boolean =>
  isDrill(execution) ||
  isDrainMove(execution) ||
  attempts.some((attempt) => attempt.execution === execution && attempt.planned === true);

/** When the key was released by an execution that ended before Verify had a result. */
const findUnverifiedMs = ({ lease, attempts }: LimitFacts): number | undefined => {
  const end = attempts.find(({ execution }) => execution === lease?.claim)?.end;
  return lease && end?.name !== 'NotSigning' ? findUnsettledMove(lease)?.atMs : undefined;
};

export const getLimits = (facts: LimitFacts, nowMs: number): ValidatorLimits => {
  const { config, lease, history, duty } = facts;
  const listFailoversMs = (moves: LimitFacts['history']): number[] =>
    moves.filter(({ execution }) => !isPlanned(facts, execution)).map(({ atMs }) => atMs);
  const unsettledMs = listFailoversMs(lease ? listUnsettledMoves(facts, lease) : []);
  const failoversMs = [...listFailoversMs(history), ...unsettledMs]
    .filter((atMs) => nowMs - atMs < dayMs)
    .sort((a, b) => b - a);
  const settledMs = Math.max(-Infinity, ...history.map(({ atMs }) => atMs));
  const unsignedInARow = unsettledMs.filter((atMs) => atMs > settledMs).length;
  const coolDownMs = coolDownAfter(config.timing.coolDownMs, failoversMs.length);
  const unverifiedMs = findUnverifiedMs(facts);
  // The next execution does what the interrupted one would have done, so no cool-down applies.
  const lastMs = unverifiedMs === undefined ? failoversMs[0] : undefined;
  const oldestMs = failoversMs[config.policy.maxPerDay - 1];
  return {
    failoversMs,
    unsignedInARow,
    coolDownMs,
    coolDownEndMs: (lastMs ?? -Infinity) + coolDownMs,
    dailyEndMs: unsignedInARow >= maxUnsignedInARow ? Infinity : (oldestMs ?? -Infinity) + dayMs,
    verifyEndMs: (unverifiedMs ?? -Infinity) + Math.min(coolDownMs, getVerifyLimitMs(config, duty)),
  };
};

/** From this time on, no limit keeps Baton from failing over by itself. */
export const getLimitEndMs = (facts: LimitFacts, nowMs: number): number => {
  const { coolDownEndMs, dailyEndMs, verifyEndMs } = getLimits(facts, nowMs);
  return Math.max(coolDownEndMs, dailyEndMs, verifyEndMs);
};
