import * as z from 'zod';
import { evidence, type Evidence } from './evidence.ts';
import {
  attemptId,
  executionName,
  nextTerm,
  nodeId,
  term,
  validatorId,
  type AttemptId,
  type ExecutionName,
  type NodeId,
  type Term,
  type ValidatorId,
} from './ids.ts';
import { computeNextTerm, type ReportWithTable } from './table-identity.ts';
import { maxWatermark, watermark, type Watermark } from './watermark.ts';

/**
 * The lease records which node may sign. This file defines every transition.
 *
 *     Enrol ─▶ HELD ─ TakeTerm ─▶ FENCING ─ RecordProof ─▶ FENCED ─ Release ─▶ RELEASED
 *               ▲                    │                       │                  ▲  │
 *               │                    └───────────────────────┴─── Reinstate ────┘  │
 *               └───────────────────────────── Settle ─────────────────────────────┘
 *
 * TakeTerm may start from any phase. TakeTerm and Reinstate raise the term and keep the holder.
 * TakeOver passes a FENCING or FENCED term to another execution, and keeps its proof.
 * Only Release changes the holder. A retired validator's lease stays in FENCED under `endClaim`,
 * which belongs to no execution, so nothing can release it.
 *
 * A transition is data: a condition on the stored item (`expect`) and the changes to make (`set`,
 * `remove`). The DynamoDB adapter compiles it to one conditional UpdateItem. The explorer evaluates
 * the same data with `applyWrite`.
 */

export const phases = ['HELD', 'FENCING', 'FENCED', 'RELEASED'] as const;
export type Phase = (typeof phases)[number];

/**
 * Key material, encrypted for one node and one term. All strings are base64 except the grant token,
 * which is stored as KMS returns it.
 */
export const sealed = z.strictObject({
  node: nodeId,
  term,
  /** AES-256-GCM: 12-byte nonce, ciphertext, 16-byte tag. */
  box: z.string().max(200_000),
  /** The data key, encrypted by KMS under exactly {validator, node, term}. */
  dataKey: z.string().max(8_000),
  grantToken: z.string().max(3_000),
  /**
   * The previous holder's record of its own votes, up to 16 KB. It is not secret. The new holder's
   * driver validates it.
   */
  handover: z.base64().max(21_848).optional(),
});
export type Sealed = z.infer<typeof sealed>;

export const lease = z.strictObject({
  validator: validatorId,
  term,
  /** The only node that may receive the key without a fence. */
  holder: nodeId,
  phase: z.enum(phases),
  /** The execution that owns this term, or `enrol` before the first failover. */
  claim: executionName,
  candidate: nodeId,
  /**
   * The term in which `holder` was enrolled or received the key. Its guard's `armedTerm` must
   * match.
   */
  releasedTerm: term,
  evidence: evidence.optional(),
  sealed: sealed.optional(),
  /** The starting watermark: the holder of this term must not sign any duty at or below it. */
  watermark: watermark.optional(),
  /**
   * A wake-up signal: guards poll faster when the value changes (core/guard/pace.ts). No transition
   * reads it.
   */
  call: z
    .string()
    .regex(/^[a-f0-9]{16}$/, 'expected 16 hex digits')
    .optional(),
  version: z.number().int().min(1),
  attempt: attemptId,
});
export type Lease = z.infer<typeof lease>;

export type TransitionName =
  | 'Enrol'
  | 'TakeTerm'
  | 'TakeOver'
  | 'RecordProof'
  | 'Release'
  | 'Settle'
  | 'Reinstate'
  | 'RaiseFloor'
  | 'End';

/** The condition of a write. `absent` requires that the item does not exist. */
export type Expectation =
  | { readonly absent: true }
  | {
      readonly absent: false;
      readonly term: Term;
      readonly phases: readonly Phase[];
      readonly claim?: ExecutionName;
    };

type RemovableField = 'evidence' | 'sealed' | 'watermark';

/** One conditional write. Each write increments `version`. */
export interface LeaseWrite {
  readonly transition: TransitionName;
  readonly validator: ValidatorId;
  readonly attempt: AttemptId;
  readonly expect: Expectation;
  readonly set: Partial<Omit<Lease, 'validator' | 'version' | 'attempt' | 'call'>>;
  readonly remove: readonly RemovableField[];
}

/**
 * The result of a write. `earlier` means that a previous try succeeded and its response was lost.
 * `unknown` means that DynamoDB did not respond, so the write may or may not have been applied.
 */
export type WriteOutcome =
  | { readonly outcome: 'done'; readonly lease: Lease; readonly earlier: boolean }
  | { readonly outcome: 'refused'; readonly found: Lease | undefined }
  | { readonly outcome: 'unknown'; readonly cause: unknown };

export const enrol = (options: {
  validator: ValidatorId;
  holder: NodeId;
  evidence: Evidence;
  attempt: AttemptId;
  sealed?: Sealed;
  watermark?: Watermark;
}): LeaseWrite => {
  const firstTerm = 1 as Term;
  return {
    transition: 'Enrol',
    validator: options.validator,
    attempt: options.attempt,
    expect: { absent: true },
    set: {
      term: firstTerm,
      holder: options.holder,
      phase: 'HELD',
      claim: 'enrol' as ExecutionName,
      candidate: options.holder,
      releasedTerm: firstTerm,
      evidence: options.evidence,
      ...(options.sealed ? { sealed: options.sealed } : {}),
      ...(options.watermark ? { watermark: options.watermark } : {}),
    },
    remove: [],
  };
};

/**
 * Starts a new term, provided that the term and phase are still the ones that were assessed. The
 * holder does not change: it is the node to fence.
 * @param options `reports` are the nodes' reports. The new term is above every term in them,
 * because a lease restored from a backup can be behind the nodes.
 */
export const takeTerm = (
  current: Lease,
  options: {
    claim: ExecutionName;
    candidate: NodeId;
    attempt: AttemptId;
    reports?: readonly (ReportWithTable | undefined)[];
  },
): LeaseWrite => ({
  transition: 'TakeTerm',
  validator: current.validator,
  attempt: options.attempt,
  expect: { absent: false, term: current.term, phases: [current.phase] },
  set: {
    term: computeNextTerm(current, options.reports ?? []),
    phase: 'FENCING',
    claim: options.claim,
    candidate: options.candidate,
  },
  remove: ['evidence', 'sealed'],
});

/**
 * Identifies a term and the execution that owns it. The write is refused unless both still match.
 */
export interface TermOwner {
  readonly validator: ValidatorId;
  readonly term: Term;
  readonly claim: ExecutionName;
}

/**
 * Passes a term to another execution, provided that its phase and owner are still the ones that
 * were assessed. A proof is about the holder and the term, so it stays valid. The previous owner
 * can write nothing afterwards.
 */
export const takeOver = (
  previous: TermOwner & { readonly phase: Phase },
  options: { claim: ExecutionName; candidate: NodeId; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'TakeOver',
  validator: previous.validator,
  attempt: options.attempt,
  expect: { absent: false, term: previous.term, phases: [previous.phase], claim: previous.claim },
  set: { claim: options.claim, candidate: options.candidate },
  remove: [],
});

export const recordProof = (
  owner: TermOwner,
  options: { evidence: Evidence; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'RecordProof',
  validator: owner.validator,
  attempt: options.attempt,
  expect: { absent: false, term: owner.term, phases: ['FENCING'], claim: owner.claim },
  set: { phase: 'FENCED', evidence: options.evidence },
  remove: [],
});

export const release = (
  owner: TermOwner,
  options: { candidate: NodeId; watermark?: Watermark; sealed?: Sealed; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'Release',
  validator: owner.validator,
  attempt: options.attempt,
  expect: { absent: false, term: owner.term, phases: ['FENCED'], claim: owner.claim },
  set: {
    phase: 'RELEASED',
    holder: options.candidate,
    releasedTerm: owner.term,
    ...(options.sealed ? { sealed: options.sealed } : {}),
    ...(options.watermark ? { watermark: options.watermark } : {}),
  },
  remove: [],
});

export const settle = (owner: TermOwner, options: { attempt: AttemptId }): LeaseWrite => ({
  transition: 'Settle',
  validator: owner.validator,
  attempt: options.attempt,
  expect: { absent: false, term: owner.term, phases: ['RELEASED'], claim: owner.claim },
  set: { phase: 'HELD' },
  remove: [],
});

/**
 * Abandons a failover by giving a new term to the current holder. `holder` must be the value that
 * the caller read in the owner's term.
 */
export const reinstate = (
  owner: TermOwner,
  options: { holder: NodeId; watermark?: Watermark; sealed?: Sealed; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'Reinstate',
  validator: owner.validator,
  attempt: options.attempt,
  expect: { absent: false, term: owner.term, phases: ['FENCING', 'FENCED'], claim: owner.claim },
  set: {
    term: nextTerm(owner.term),
    phase: 'RELEASED',
    holder: options.holder,
    candidate: options.holder,
    releasedTerm: nextTerm(owner.term),
    ...(options.sealed ? { sealed: options.sealed } : {}),
    ...(options.watermark ? { watermark: options.watermark } : {}),
  },
  remove: ['evidence'],
});

/**
 * Raises the starting watermark for every later holder. Allowed only in HELD, when no release is in
 * flight.
 */
export const raiseWatermark = (
  current: Lease,
  options: { watermark: Watermark; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'RaiseFloor',
  validator: current.validator,
  attempt: options.attempt,
  expect: { absent: false, term: current.term, phases: ['HELD'] },
  set: {
    watermark: maxWatermark(current.watermark ?? null, options.watermark) ?? options.watermark,
  },
  remove: [],
});

/** The claim under which an operator takes the last term of a retired validator. */
export const endClaim = 'retired' as ExecutionName;

/**
 * Ends a lease whose holder an execution has already fenced. That execution can no longer release
 * the key.
 */
export const end = (current: Lease, options: { attempt: AttemptId }): LeaseWrite => ({
  transition: 'End',
  validator: current.validator,
  attempt: options.attempt,
  expect: { absent: false, term: current.term, phases: ['FENCED'] },
  set: { claim: endClaim },
  remove: [],
});

/** The last holder is proven fenced, and no other node is about to get the key. */
export const isEnded = (stored: Lease | undefined): boolean =>
  stored?.phase === 'FENCED' && stored.claim === endClaim;

/** Evaluates the condition in memory, exactly as DynamoDB evaluates its compiled form. */
export const meetsExpectation = (stored: Lease | undefined, expect: Expectation): boolean => {
  if (expect.absent) return stored === undefined;
  return (
    stored !== undefined &&
    stored.term === expect.term &&
    expect.phases.includes(stored.phase) &&
    (expect.claim === undefined || stored.claim === expect.claim)
  );
};

/**
 * The reference model of a conditional write: done, done earlier (the response was lost), or
 * refused.
 */
export const applyWrite = (stored: Lease | undefined, write: LeaseWrite): WriteOutcome => {
  if (meetsExpectation(stored, write.expect)) {
    const remaining: Partial<Lease> = { ...stored };
    for (const field of write.remove) delete remaining[field];
    const next = {
      ...remaining,
      ...write.set,
      validator: write.validator,
      attempt: write.attempt,
      version: (stored?.version ?? 0) + 1,
    } as Lease;
    return { outcome: 'done', lease: next, earlier: false };
  }
  if (stored?.attempt === write.attempt) return { outcome: 'done', lease: stored, earlier: true };
  return { outcome: 'refused', found: stored };
};
