import type { EvidenceKind } from '../../../core/safety/evidence.ts';
import type { RigWorld, RigSetup } from './world.ts';

/**
 * A rig scenario: the fault, the expected outcome, and the control run without its safety
 * mechanism.
 */

/**
 * A safety mechanism that a control removes. A scenario that relies on several removes them
 * together.
 */
export type Removal =
  /**
   * The guard's gate does not close: it keeps the key and signs regardless of the lease and its
   * deadline.
   */
  | 'gate'
  /** The fence document does nothing and reports success. */
  | 'stop'
  /** The provider reports `stopped` while the machine runs. */
  | 'power'
  /** The attesting operator has not cut the power. */
  | 'attestation'
  /** The document does not look for processes outside the unit. */
  | 'search'
  /** The guard uses the wall clock instead of the monotonic clock. */
  | 'clock'
  /**
   * No guard and no proof: both nodes have the key, and the standby is started when the holder is
   * unreachable.
   */
  | 'proof';

export interface RigScenario extends RigSetup {
  readonly name: string;
  readonly about: string;
  /** Runs before the validator is healthy. */
  readonly before: ((world: RigWorld) => Promise<void>) | null;
  /** Runs once everything is healthy. */
  readonly fault: (world: RigWorld) => Promise<void>;
  /** Runs once the new holder is recorded, to bring amber back. */
  readonly after: ((world: RigWorld) => Promise<void>) | null;
  /**
   * Runs the moment that the candidate is recorded as the holder, before it has opened its gate.
   */
  readonly onRelease: ((world: RigWorld) => Promise<void>) | null;
  /** What starts the failover. */
  readonly by: 'watch' | 'person' | 'switchover';
  /** Whether an operator cuts the power by hand and attests it. */
  readonly attests: boolean;
  readonly answer: 'approve' | 'deny' | 'nothing';
  /**
   * `moves`: birch signs. `stays`: amber keeps signing or resumes, and birch never signs. `nobody`:
   * no node signs, and an operator is paged. `either`: moves or stays, depending on the verdict.
   */
  readonly ends: 'moves' | 'stays' | 'nobody' | 'either';
  /** The acceptable kinds of evidence. Empty if nothing moves. */
  readonly evidence: readonly EvidenceKind[];
  /** Empty if there is no mechanism to remove, in which case `safeBecause` explains why. */
  readonly control: readonly Removal[];
  readonly safeBecause: string | null;
  /** Selected by `--quick`. */
  readonly quick: boolean;
}

/** The result of one run. Times are in milliseconds. */
export interface Row {
  readonly scenario: string;
  readonly chain: string;
  readonly ok: boolean;
  readonly ended: Exclude<RigScenario['ends'], 'either'>;
  readonly evidence: EvidenceKind | null;
  /** From the fault until the proof is recorded. */
  readonly fenceMs: number | null;
  /** From the fault to the first signature of birch on the chain. */
  readonly signatureMs: number | null;
  readonly lateSignatures: number;
  readonly doubleSigned: number;
  readonly missed: number;
  readonly called: number;
  readonly why: string;
}
