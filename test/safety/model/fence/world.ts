import type { EvidenceKind } from '../../../../core/safety/evidence.ts';
import type { ExecutionName, NodeId, Term } from '../../../../core/safety/ids.ts';
import type { Lease, LeaseWrite, Sealed } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import { createHoldState, type HoldState } from '../../../../core/safety/right-to-sign.ts';
import { durationMs, type DurationMs } from '../../../../core/safety/time.ts';
import { lapseMs } from '../../../../core/safety/timing.ts';
import { amber, birch, cedar, makeLease, run, t } from '../../../support/core.ts';

/**
 * A small model of a failover: one lease, N nodes with their guards, and M executions. Time is
 * counted in ticks, and every instant is relative to now, so that the same situation a minute later
 * is the same state.
 */

/**
 * The assumptions behind the kinds of evidence. Each can be broken separately, and the explorer
 * must then find two signers.
 */
export const assumptions = [
  'relinquished',
  'stopped',
  'powered-off',
  'powered-off-view',
  'powered-off-memory',
  'lapsed-clock',
  'lapsed-pause',
  'attested',
  'restart-record',
  'restart-start',
  'restart-term',
] as const;
export type Assumption = (typeof assumptions)[number];

export interface Scope {
  readonly nodes: 1 | 2 | 3;
  readonly executions: 1 | 2;
  readonly terms: number;
  /**
   * `signer`: the guard signs, and checks `maySign` each time. `daemon`: the validator signs on its
   * own until it is stopped.
   */
  readonly driver: 'signer' | 'daemon';
  readonly accepts: readonly EvidenceKind[];
  /** Whether the guards stop when they cannot read the lease. */
  readonly armed: boolean;
  /** How many reads of one guard may be in flight. */
  readonly reads: 1 | 2;
  /** No response is lost and no guard crashes. Stalls and delays still happen. */
  readonly calm: boolean;
  /** Executions also send writes that the current lease does not justify. */
  readonly blind: boolean;
  /** Executions may take over a term, at any time, and reinstate the holder instead of releasing. */
  readonly resumes?: boolean;
  readonly broken: readonly Assumption[];
}

export const nodeNames = ['amber', 'birch', 'cedar'] as const;
const nodeIds = [amber, birch, cedar] as const;
export const getNodeId = (index: number): NodeId => nodeIds[index] ?? amber;
export const getNodeIndex = (id: NodeId): number => nodeIds.indexOf(id);
export const getNodeName = (id: NodeId): string => nodeNames[getNodeIndex(id)] ?? id;

/**
 * Time is modelled only if something measures it. Otherwise a delay is just a step that has not
 * been taken yet.
 */
export const isTimed = (scope: Scope): boolean => scope.accepts.includes('lapsed');

/**
 * The lease lasts two ticks. A slow guard may miss one tick in three. A fast function may count one
 * in three twice, and so count four when three have passed. The lease has lapsed after ⌈2 × 1.33 ÷
 * 0.67⌉ = 4.
 */
export const timing = {
  leaseMs: durationMs(2),
  stopMs: durationMs(0),
  drift: 0.33,
  marginMs: durationMs(0),
} as const;
/** A daemon has one tick to stop. */
export const daemonStopMs = durationMs(1);
export const lapsedMs: DurationMs = lapseMs(timing.leaseMs, timing);

/** A response from the table, in flight to a guard. */
export interface Read {
  readonly ageMs: number;
  /** The ticks that this node's clock may still miss within this read's window. */
  readonly slack: number;
  readonly lease: Lease;
}

/** A fence command that was sent to a node, and whether it has run there. */
export interface Command {
  readonly lease: Lease;
  readonly ran: boolean;
}

export interface Opening {
  readonly term: Term;
  readonly declared: boolean;
}

export interface Node {
  readonly on: boolean;
  readonly frozen: boolean;
  /** The guard's process runs. */
  readonly up: boolean;
  readonly hold: HoldState;
  readonly slack: number;
  /** The term for which the gate is open (signer) or the daemon runs (daemon). */
  readonly gate: Term | null;
  /** The daemon has been sent a stop request, and has not stopped yet. */
  readonly stopping: boolean;
  readonly opening: Opening | null;
  readonly owed: Term | null;
  readonly reads: readonly Read[];
  /** This node's report in the table. */
  readonly report: NodeReport;
  /** A write of the report that is in flight. */
  readonly posted: NodeReport | null;
  readonly commands: readonly Command[];
  /** EC2 has been sent a power-off request. */
  readonly switchedOff: boolean;
  /** A signature can leave regardless of `maySign`. Only with a broken assumption. */
  readonly loose: boolean;
}

export const ends = ['Done', 'StaleTerm', 'EvidenceRefused', 'Unfenceable', 'NotSigning'] as const;
export type End = (typeof ends)[number];

export interface Execution {
  readonly claim: ExecutionName;
  /** The write of TakeTerm as it was planned, for a redrive; null once the term is taken. */
  readonly plan: LeaseWrite | null;
  /** Its next state, or its final one. */
  readonly at: 'Assess' | 'TakeTerm' | 'Fence' | 'ReleaseKey' | 'Verify' | 'Reinstate' | End;
  /** The state at which a redrive resumes. */
  readonly from: 'TakeTerm' | 'Fence' | 'ReleaseKey' | 'Verify';
  readonly term: Term | null;
  readonly holder: NodeId | null;
  /** Measured since TakeTerm was acknowledged. */
  readonly waitedMs: number;
  /** The ticks that the measuring clock may still count twice. */
  readonly haste: number;
  /** Writes that were sent and may still take effect, once, twice or never. */
  readonly sent: readonly LeaseWrite[];
  /** The terms for which an operator has attested that the node cannot sign. */
  readonly attested: readonly Term[];
}

export interface World {
  readonly lease: Lease;
  readonly nodes: readonly Node[];
  readonly executions: readonly Execution[];
}

export const sealedFor = (node: NodeId, term: Term): Sealed => ({
  node,
  term,
  box: '',
  dataKey: '',
  grantToken: '',
});

const newReport = (node: NodeId, leaseMs: number): NodeReport => ({
  validator: makeLease().validator,
  node,
  sequence: 0,
  armed: false,
  leaseMs,
  signing: false,
  floor: 0,
  synced: true,
  height: 1,
  build: 'b',
  distress: null,
  diskFreeBytes: 1,
});

/** The state of a guard that has just started or has crashed. */
export const blankGuard = {
  slack: 0,
  gate: null,
  stopping: false,
  opening: null,
  owed: null,
  reads: [],
  loose: false,
} as const satisfies Partial<Node>;

export const newNode = (index: number): Node => ({
  ...blankGuard,
  on: true,
  frozen: false,
  up: true,
  hold: createHoldState(getNodeId(index), { relinquished: 0, highestTermSeen: 0 }),
  report: newReport(getNodeId(index), timing.leaseMs),
  posted: null,
  commands: [],
  switchedOff: false,
});

export const newExecution = (): Execution => ({
  claim: run('none'),
  plan: null,
  at: 'Assess',
  from: 'TakeTerm',
  term: null,
  holder: null,
  waitedMs: 0,
  haste: 0,
  sent: [],
  attested: [],
});

export const newWorld = (scope: Scope): World => ({
  lease: makeLease({ sealed: sealedFor(amber, t(1)) }),
  nodes: Array.from({ length: scope.nodes }, (_, index) => newNode(index)),
  executions: Array.from({ length: scope.executions }, newExecution),
});
