import type { ValidatorConfig } from '../config/config.ts';
import type { ExecutionName, NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { RecordedVote } from '../safety/recorded-votes.ts';
import type { NodeReport } from '../safety/report.ts';
import type { TableCheck } from '../safety/table-identity.ts';
import type { EpochMs } from '../safety/time.ts';
import type { Watermark } from '../safety/watermark.ts';
import type { WaitsFor } from '../watch/standstill.ts';
import type { VerdictState } from '../watch/verdict.ts';
import type { Frozen } from './breaker.ts';
import type { Cause, Plan } from './plan.ts';

export interface Onward {
  /** The holder when the execution began. It is the last choice. */
  readonly first: NodeId;
  /** The nodes that got the key from this execution. None gets it twice. */
  readonly tried: readonly NodeId[];
}

/** All that Assess looks at. */
export interface AssessInput {
  readonly config: ValidatorConfig;
  readonly configHash: string;
  readonly lease: Lease | undefined;
  readonly reports: Readonly<Record<string, NodeReport | undefined>>;
  /**
   * Nodes whose reports stood still while they were watched: a stored report alone does not show
   * that its guard still runs.
   */
  readonly silent: readonly NodeId[];
  /** Nodes that were fenced, and that nobody has brought back. */
  readonly quarantined: readonly NodeId[];
  /** Fresh verdict of this assessment's own probes. */
  readonly verdict: VerdictState;
  readonly head: number | null;
  /** Whose duty a chain that has halted waits for; absent or null where nothing shows it. */
  readonly waitsFor?: WaitsFor;
  readonly paused: { readonly by: string; readonly reason: string } | null;
  /** What freezes the fleet, or null. */
  readonly frozen: Frozen | null;
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  readonly nowMs: EpochMs;
  readonly request: {
    readonly execution: ExecutionName;
    readonly kind: Plan['kind'];
    readonly to?: NodeId | undefined;
    /**
     * Nothing is to be moved: the floor of the holder's term is to fall below what the chain waits
     * for.
     */
    readonly lowerFloor?: boolean | undefined;
    readonly cause: Cause;
    /** This execution released the key to the holder, which did not sign in time. */
    readonly onward?: Onward | undefined;
  };
  /**
   * The duty of this validator that a standing chain waits for, as the vantages agree; looked for
   * where the floor is to fall.
   */
  readonly awaited?: Watermark | null;
  /** Votes that earlier terms recorded; read only where the floor is to fall. */
  readonly earlierVotes?: readonly RecordedVote[];
  /**
   * When a planned move must begin, and whether it still stands; null for what is to begin at once.
   * One machine's clock is compared with another's here, as for a pause: what begins a little early
   * or late is judged as ever.
   */
  readonly window: { readonly notAfterMs: EpochMs; readonly cancelled: boolean } | null;
  /** The execution named by the lease's claim is still running. */
  readonly claimRunning: boolean;
  /** Whether the nodes rest on this table; null where that does not matter. */
  readonly here?: TableCheck | null;
  /** Nothing may be moved: the answer is what would be done. */
  readonly dryRun: boolean;
  /** Policy `auto` needs approval too. */
  readonly approvalAlways: boolean;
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
  'DryRun',
] as const;
export type RefusalCode = (typeof refusalCodes)[number];
