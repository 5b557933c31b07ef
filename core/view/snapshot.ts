import type { ValidatorConfig } from '../config/config.ts';
import type { BatonError } from '../errors.ts';
import type { Attempt } from '../failover/attempts.ts';
import type { Frozen } from '../failover/breaker.ts';
import type { Pause } from '../failover/pause.ts';
import type { ReportSnapshot } from '../fleet/survey.ts';
import type { ReportNotes } from '../guard/report-age.ts';
import type { WaitingRecord } from '../safety/approval.ts';
import type { NodeId, ValidatorId, ExecutionName } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { Outage } from '../watch/outage.ts';
import type { VerdictState } from '../watch/verdict.ts';

/** One validator as it was read: all facts from which people are told about it. */
export interface ValidatorSnapshot {
  readonly validator: ValidatorId;
  readonly config: ValidatorConfig | undefined;
  readonly lease: Lease | undefined;
  /** False only when the service says that the execution of the claim has ended. */
  readonly claimRunning: boolean;
  /** The pause that holds now. */
  readonly pause: Pause | undefined;
  /** What freezes the whole fleet, or null. */
  readonly frozen: Frozen | null;
  readonly open: WaitingRecord | undefined;
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  /**
   * What the watch last said; null when it was not seen at work, or what it said could not be read.
   */
  readonly verdict: VerdictState | null;
  /** Whether the watch takes rounds; null when its item does not tell. */
  readonly watchAlive: boolean | null;
  readonly outage: Outage | undefined;
  /** Newest first. Of a fleet, they are read only where something is wrong. */
  readonly attempts: readonly Attempt[];
  /** The executions that work on it or wait for people. */
  readonly running: readonly ExecutionName[];
  /** The table is a restored copy that people have not adopted. */
  readonly restored: boolean;
  readonly reports: ReportSnapshot;
  readonly notes: readonly ReportNotes[];
  /** A height of the holder that is older than any live standby's report; else null. */
  readonly head: number | null;
  /** When it was read, by the reader's clock. */
  readonly atMs: number;
  /** Nodes that were fenced and not brought back. */
  readonly quarantined: readonly NodeId[];

  readonly trouble: {
    readonly broken: string | null;
    readonly unseen: boolean;
    readonly error?: BatonError;
  };
}
