import type { ValidatorConfig } from '../config/config.ts';
import type { BatonError } from '../errors.ts';
import type { Attempt } from '../failover/attempts.ts';
import type { PendingOrders } from '../failover/fencing/power-order.ts';
import type { RejoinProgress } from '../failover/fencing/quarantine.ts';
import type { Frozen } from '../failover/limits/breaker.ts';
import type { Pause } from '../failover/limits/pause.ts';
import type { PlacementFacts } from '../failover/placement/placement.ts';
import type { ReportSnapshot } from '../fleet/survey.ts';
import type { FactsByNode } from '../guard/facts.ts';
import type { ReportNotes } from '../guard/report-age.ts';
import type { StoredHealth } from '../health/stored.ts';
import type { WaitingRecord } from '../safety/approval.ts';
import type { NodeId, ValidatorId, ExecutionName } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { Silence } from '../watch/holder-health.ts';
import type { Outage } from '../watch/outage.ts';
import type { Sample, VerdictState } from '../watch/verdict.ts';
import type { CompanionSnapshot } from '../guard/companions.ts';
import type { TrackedProblem } from './survey-notes.ts';

/** Everything that was read about one validator. Every view of it is built from this. */
export interface ValidatorSnapshot extends PlacementFacts {
  readonly validator: ValidatorId;
  readonly config: ValidatorConfig | undefined;
  readonly lease: Lease | undefined;
  /** False only if Step Functions reports that the execution in the lease's `claim` has ended. */
  readonly claimRunning: boolean;
  /** The pause that is currently in effect. */
  readonly pause: Pause | undefined;
  /** Set while the circuit breaker freezes the fleet. */
  readonly frozen: Frozen | null;
  readonly open: WaitingRecord | undefined;
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  /**
   * Watch's last verdict, or null if Watch was not seen running or its verdict could not be read.
   */
  readonly verdict: VerdictState | null;
  /** The probes behind that verdict, unless it is healthy. */
  readonly samples?: readonly Sample[] | undefined;
  readonly dutyHealth?: StoredHealth | undefined;
  /** Whether Watch is running, or null if its item does not show that. */
  readonly watchAlive: boolean | null;
  /** Watch is too overloaded to probe it. Null if that could not be read. */
  readonly isProbeOverdue?: boolean | null;
  readonly outage: Outage | undefined;
  /** Watch's last note that a holder's guard did not respond. It stays after the guard returns. */
  readonly silence?: Silence | undefined;
  /** Newest first. In a fleet view they are read only for validators with a problem. */
  readonly attempts: readonly Attempt[];
  /** The executions that are working on the validator or waiting for operators. */
  readonly running: readonly ExecutionName[];
  /** True if the table was restored from a backup and has not been adopted. */
  readonly restored: boolean;
  readonly reports: ReportSnapshot;
  readonly guardFacts?: FactsByNode;
  readonly companions?: CompanionSnapshot;
  /** As of the last survey. */
  readonly tracked?: readonly TrackedProblem[] | undefined;
  readonly notes: readonly ReportNotes[];
  /** A height of the holder that predates every live standby's report, or null. */
  readonly head: number | null;
  /** When the snapshot was read, on the reader's clock. */
  readonly atMs: number;
  /** Nodes that were fenced and have not been readmitted. */
  readonly quarantined: readonly NodeId[];
  readonly pendingOrders?: PendingOrders | undefined;
  readonly rejoins?: Readonly<Record<string, RejoinProgress | undefined>>;
  /** The nodes whose provider's switch a real cut has confirmed. */
  readonly confirmedSwitches: readonly NodeId[];

  readonly readErrors: {
    readonly malformed: string | null;
    readonly unreachable: boolean;
    readonly error?: BatonError;
  };
}
