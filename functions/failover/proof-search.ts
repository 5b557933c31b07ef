import type { ValidatorConfig } from '../../core/config/config.ts';
import type { FenceProgress } from '../../core/failover/fencing/fence-progress.ts';
import type { Neighbour } from '../../core/failover/fencing/neighbours.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { Proof } from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Silence } from '../../core/watch/holder-health.ts';
import type { Deps } from '../middleware/deps.ts';
import type { MachineRequest } from '../queries/incident.ts';
import type { SentCommands } from './fence-command.ts';

export type FenceDeps =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'approvals'
  | 'singleOperator'
  | 'fenceCommand'
  | 'power'
  | 'remotePower'
  | 'tableCheck';

/** Why the power stays on although the gentler fences have had their time. */
export type CutObstacle =
  | { readonly kind: 'holder-signs' }
  | { readonly kind: 'approval-needed'; readonly neighbours: ValidatorId[] }
  | { readonly kind: 'approval-pending' }
  | { readonly kind: 'turn-pending' };

/** The state of one Fence invocation. */
export interface Pass {
  /**
   * The power-off order was accepted. It is sent once per pass; after that only the power state is
   * polled.
   */
  ordered: boolean;
  /** The fence commands of this term, loaded on first use. */
  commands?: SentCommands;
  /** The holder's report that Watch saw unchanged after a wake-up signal. */
  readonly silence?: Silence | undefined;
  /** Another validator has a node on one of this validator's machines. */
  readonly sharesMachines: boolean;
  /** The other validators on the holder's machine, as last read. */
  neighbours?: readonly Neighbour[];
  /** The request for the whole machine, if it is lost and that request is not approved. */
  machineRequest?: MachineRequest<ApprovalRecord> | undefined;
  isPingFinished?: boolean;
  instanceState?: string;
  /** Read once in a pass, so that an operator's own stop ends the wait. */
  rebootWaitMs?: number | undefined;
  /** The last reading of a controller or webhook that gave no proof. */
  lastPowerRead?: { readonly waitedMs: number; readonly proof: Proof };
  readonly progress: FenceProgress;
  /** As of the latest poll whose reads succeeded. */
  obstacle?: CutObstacle | undefined;
  /** EC2 is still stopping the machine. */
  stopping?: boolean;
}

/** One poll of a Fence pass. */
export interface ProofSearch {
  readonly deps: Pick<Deps, FenceDeps>;
  readonly config: ValidatorConfig;
  /** Absent if an earlier release started the execution. */
  readonly plan: Plan | undefined;
  readonly planHash: string;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
  /** A lower bound on the time since TakeTerm was acknowledged. */
  readonly waitedMs: number;
  readonly attestation: ApprovalRecord | undefined;
  readonly pass: Pass;
  readonly signal: AbortSignal;
}

export const noProof = (reason: string): Proof => ({ outcome: 'none', reason });
