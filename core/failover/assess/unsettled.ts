import type { ValidatorConfig } from '../../config/config.ts';
import type { ExecutionName, NodeId, Term } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import type { DutyNumbering } from '../../safety/watermark.ts';
import type { AssessInput } from './assess-input.ts';

/**
 * A move is unsettled if its execution released the key and ended before it saw the holder sign.
 * Only Settle writes the history, so the limits count these moves separately.
 */

type Move = AssessInput['history'][number];

/** The move that left the lease RELEASED. A reinstatement has no proof, and moved nothing. */
export const findUnsettledMove = ({ phase, claim, evidence }: Lease): Move | undefined =>
  phase === 'RELEASED' && evidence ? { execution: claim, atMs: evidence.atMs } : undefined;

/** One entry for each execution, however many nodes it tried. */
export const listUnsettledMoves = (
  { history, attempts }: Pick<AssessInput, 'history' | 'attempts'>,
  lease: Lease,
): Move[] =>
  [findUnsettledMove(lease), ...attempts.map(({ move }) => move?.unsettled)]
    .filter((move) => move !== undefined)
    .filter(
      ({ execution }, index, moves) =>
        moves.findIndex((move) => move.execution === execution) === index &&
        !history.some((move) => move.execution === execution),
    );

/** An estimated watermark blocks two Ethereum epochs, and one key needs two more for two duties. */
export const maxEpochWaitMs = 30 * 60_000;

/** After this long Verify searches less often, because a signature is not expected at any moment. */
export const longVerifyMs = 120_000;

/** The longest that Verify waits for a holder whose first duties have not been due yet. */
export const getVerifyLimitMs = ({ timing }: ValidatorConfig, duty?: DutyNumbering): number =>
  Math.max(timing.verifyDeadlineMs, duty?.kind === 'eip3076' ? maxEpochWaitMs : 0);

/** What Verify, Settle and Rejoin need to finish a term on behalf of the execution that owns it. */
export interface Settlement {
  readonly term: Term;
  readonly claim: ExecutionName;
  readonly holder: NodeId;
  /** The fenced node, if it is still in quarantine. */
  readonly oldHolder: NodeId | null;
  readonly quarantineSeconds: number;
}

/**
 * True if the holder signs and only the last steps of its move are missing. A switchover, or a
 * request that names a node, still moves the key.
 */
export const needsSettling = (
  { request, verdict, claimRunning, frozen }: AssessInput,
  lease: Lease,
): boolean =>
  lease.phase === 'RELEASED' &&
  verdict === 'healthy' &&
  !claimRunning &&
  frozen === null &&
  request.kind === 'failover' &&
  (request.to ?? lease.holder) === lease.holder &&
  request.lowerFloor !== true &&
  request.onward === undefined;

export const planSettlement = (
  { config, quarantined }: AssessInput,
  { term, claim, holder, evidence }: Lease,
): Settlement => ({
  term,
  claim,
  holder,
  oldHolder: evidence && quarantined.includes(evidence.node) ? evidence.node : null,
  quarantineSeconds: Math.ceil(config.timing.quarantineMs / 1_000),
});
