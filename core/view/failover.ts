import type { Attempt } from '../failover/attempts.ts';
import type { Ending } from '../failover/history.ts';
import type { EvidenceKind } from '../safety/evidence.ts';
import type { DrainView } from './drains.ts';
import type { ValidatorStatus } from './status.ts';

/**
 * The data that the console's pages render. fleet-view.ts, validator-view.ts and failover-view.ts
 * in functions/console build it.
 */

export interface FleetView {
  readonly atMs: number;
  readonly watchAlive: boolean | null;
  readonly silentWatchers: readonly string[];
  readonly dryRun: boolean;
  /** Why the fleet is frozen, or null. */
  readonly frozen: string | null;
  /** Null if they cannot be read. */
  readonly drains: readonly DrainView[] | null;
  readonly rows: readonly ValidatorStatus[];
  readonly headline: string;
}

export interface Fact {
  readonly name: string;
  readonly value: string;
}

export interface SimulatedRequest {
  readonly when: string;
  /** The refusal code, or null if the request would proceed. */
  readonly code: string | null;
  readonly sentence: string;
  readonly next: string | null;
}

export interface ValidatorView {
  readonly atMs: number;
  readonly dryRun: boolean;
  readonly row: ValidatorStatus;

  readonly lease: readonly Fact[];
  readonly evidence: readonly Fact[];
  readonly policy: readonly Fact[];
  readonly pause: readonly Fact[];
  readonly supposed: readonly SimulatedRequest[];
  readonly attempts: readonly Attempt[];
  /** Failovers without an attempt record: old ones, and those of an earlier release. */
  readonly moves: readonly { readonly execution: string; readonly atMs: number }[];
  readonly commands: readonly { readonly what: string; readonly command: string }[];
}

/** One visit to a state of the workflow. */
export interface StepView {
  readonly state: string;
  /** Relative to the start of the execution. */
  readonly startedMs: number;
  readonly tookMs: number;
  readonly sentence: string;
}

/** One attempt at a step: consecutive visits that poll for the same result. */
export interface StepAttempt extends StepView {
  /** The number of visits. */
  readonly passes: number;
  readonly failed: boolean;
}

export interface Milestone {
  readonly name: 'evidence' | 'release' | 'first signature';
  /** Relative to the start of the execution. */
  readonly atMs: number;
  readonly text: string;
}

export interface FailoverView {
  readonly atMs: number;
  readonly execution: string;
  readonly validator: string | null;
  readonly status: string;
  readonly headline: string;
  /** The execution's final message and the next command, or null while it runs. */
  readonly end: Ending | null;
  /** The validator's current status, or null if the execution's name identifies no validator. */
  readonly now: ValidatorStatus | null;
  readonly startedMs: number | null;
  readonly lengthMs: number;
  /** Every visit to a state. */
  readonly steps: readonly StepView[];
  readonly attempts: readonly StepAttempt[];
  /** The downtime, once the validator signs again. */
  readonly downMs: number | null;
  readonly milestones: readonly Milestone[];
  readonly evidence: EvidenceKind | null;
}

/** The search, filter and sort order of a fleet page. */
export interface FleetFilter {
  readonly find: string;
  readonly show: 'all' | 'attention' | 'stuck' | 'waiting';
  readonly sort: 'attention' | 'name' | 'last';
}
