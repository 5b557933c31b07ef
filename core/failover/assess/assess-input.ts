import type { ApprovedTerm } from '../../safety/approved-term.ts';
import type { ExecutionName, NodeId, ValidatorId } from '../../safety/ids.ts';
import type { RecordedVote } from '../../safety/recorded-votes.ts';
import type { EpochMs } from '../../safety/time.ts';
import type { DutyNumbering, Watermark } from '../../safety/watermark.ts';
import type { WaitsFor } from '../../watch/halted-chain.ts';
import type { VerdictState } from '../../watch/verdict.ts';
import type { Cause, Plan } from '../plan.ts';
import type { ValidatorState } from '../readiness/validator-state.ts';

export interface OnwardMove {
  /** The holder when the execution began. It is the last choice. */
  readonly first: NodeId;
  /** The nodes that have received the key in this execution. None receives it twice. */
  readonly tried: readonly NodeId[];
}

/** Everything that Assess bases its decision on. */
export interface AssessInput extends ValidatorState {
  readonly configHash: string;
  /** The verdict of this assessment's own, fresh probes. */
  readonly verdict: VerdictState;
  /** Set if no majority of the vantages responds to a failover. `silent` then covers the holder. */
  readonly view?: 'none' | 'few' | 'few-show-misses' | undefined;
  readonly approved?: ApprovedTerm | undefined;
  /** See `NodeFacts`. */
  readonly hasPendingKeys?: boolean;
  /** Without it, a last duty is not compared with the head. */
  readonly duty?: DutyNumbering;
  /**
   * Set if the chain has stopped justifying epochs, and no move has begun. `hasRecord`: the holder's
   * guard responds, and will be able to name the last attestation.
   */
  readonly stall?:
    { readonly epoch: number; readonly lag: number; readonly hasRecord: boolean } | undefined;
  /** Whose duty a halted chain waits for. Absent or null if unknown. */
  readonly waitsFor?: WaitsFor;
  /** The holder reports that it signs again, and the verdict rests on earlier misses. */
  readonly awaitsDuty?: boolean;
  readonly nowMs: EpochMs;
  readonly request: {
    readonly execution: ExecutionName;
    readonly kind: Plan['kind'];
    readonly to?: NodeId | undefined;
    /**
     * Instead of a move, lower the holder's starting watermark below the duty that the chain waits
     * for.
     */
    readonly lowerFloor?: boolean | undefined;
    readonly inPlace?: boolean | undefined;
    readonly cause: Cause;
    /** Set if this execution released the key to the holder, which then did not sign in time. */
    readonly onward?: OnwardMove | undefined;
  };
  /**
   * The duty of this validator that a halted chain waits for, if the vantages agree. Probed only
   * for `lowerFloor`.
   */
  readonly awaited?: Watermark | null;
  /** Votes that earlier terms recorded. Read only for `lowerFloor`. */
  readonly earlierVotes?: readonly RecordedVote[];
  /**
   * A planned move's deadline and whether it was cancelled, or null for an immediate move. This
   * compares the clocks of two machines, as a pause does. That is safe, because a move that starts
   * a little early or late still passes every other check.
   */
  readonly window: { readonly notAfterMs: EpochMs; readonly cancelled: boolean } | null;
  /** Only report what would be done. */
  readonly dryRun: boolean;
  /** Requires approval even under policy `auto`. */
  readonly approvalAlways: boolean;
  /** See `ChainRules`. */
  readonly standbyNeedsOperator?: boolean;
  /** The other validators that cutting the holder's power would stop. */
  readonly neighbours?: readonly ValidatorId[];
}

export const refusalCodes = [
  'LeaseMissing',
  'NothingToMove',
  'Cancelled',
  'WindowOver',
  'Paused',
  'FleetFrozen',
  'HeldBack',
  'TableReplaced',
  'Watching',
  'ClaimRunning',
  'NeedsOperator',
  'ChainHalted',
  'NotQuiet',
  'Recovered',
  'Unobservable',
  'CoolDown',
  'CircuitBreaker',
  'NoCandidate',
  'CandidateIsHolder',
  'CandidateNotReady',
  'FloorStays',
  'NotListed',
  'Denied',
  'DryRun',
] as const;
export type RefusalCode = (typeof refusalCodes)[number];
