import type { Attempt } from '../failover/attempts.ts';
import type { EvidenceKind } from '../safety/evidence.ts';
import type { Ending } from './standing.ts';
import type { ValidatorStatus } from './status.ts';

/**
 * What the pages show. Plain data, made by fleet-view.ts, validator-view.ts and failover-view.ts,
 * and rendered by the rest of this folder.
 */

export interface FleetView {
  readonly atMs: number;
  readonly watchAlive: boolean | null;
  readonly silentWatchers: readonly string[];
  readonly dryRun: boolean;
  /** What freezes the fleet, or null. */
  readonly frozen: string | null;
  readonly rows: readonly ValidatorStatus[];
  readonly headline: string;
}

export interface Fact {
  readonly name: string;
  readonly value: string;
}

export interface Supposed {
  readonly when: string;
  /** The refusal, or null when it would go on. */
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
  readonly supposed: readonly Supposed[];
  readonly attempts: readonly Attempt[];
  /** Failovers that no attempt tells of: those of an earlier release, and old ones. */
  readonly moves: readonly { readonly execution: string; readonly atMs: number }[];
  readonly commands: readonly { readonly what: string; readonly command: string }[];
}

/** One stay in one state of the workflow. */
export interface ShownStep {
  readonly state: string;
  /** Since the execution began. */
  readonly startedMs: number;
  readonly tookMs: number;
  readonly sentence: string;
}

export interface Mark {
  readonly name: 'evidence' | 'release' | 'first signature';
  /** Since the execution began. */
  readonly atMs: number;
  readonly text: string;
}

export interface FailoverView {
  readonly atMs: number;
  readonly execution: string;
  readonly validator: string | null;
  readonly status: string;
  readonly headline: string;
  /** What it ended in, in its own words, and what to type next; null while it runs. */
  readonly end: Ending | null;
  /** How its validator stands at this moment; null when its name names none. */
  readonly now: ValidatorStatus | null;
  readonly startedMs: number | null;
  readonly lengthMs: number;
  readonly steps: readonly ShownStep[];
  readonly marks: readonly Mark[];
  readonly evidence: EvidenceKind | null;
}

/** What the reader of a fleet page asked for. */
export interface FleetFilter {
  readonly find: string;
  readonly show: 'all' | 'attention' | 'stuck' | 'waiting';
  readonly sort: 'attention' | 'name' | 'last';
}
