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
import { termAfter, type PlacedReport } from './table-identity.ts';
import { highest, watermark, type Watermark } from './watermark.ts';

/**
 * The lease: who may sign, and the only ways in which that can change.
 *
 *     Enrol → HELD ── TakeTerm ──▶ FENCING ── RecordProof ──▶ FENCED ── Release ──▶ RELEASED ── Settle ──▶ HELD
 *                 (any phase can be taken:          └─ Reinstate (term+1) ─┴──────────────▲
 *                  term+1, holder unchanged)
 *
 * A lease ends in FENCED under `endClaim`, which no execution has, so nothing releases it.
 *
 * A transition is data: what must be true of the item (`expect`) and what is then written (`set`,
 * `remove`). The DynamoDB adapter compiles it to one conditional UpdateItem; the explorer judges it
 * with `applyWrite`.
 */

export const phases = ['HELD', 'FENCING', 'FENCED', 'RELEASED'] as const;
export type Phase = (typeof phases)[number];

/**
 * Key material sealed for one node and one term. All strings are base64, but for the grant token as
 * KMS gives it.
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
   * The previous holder's own record of its votes, up to 16 KB. It is no secret; the new holder's
   * driver judges it.
   */
  handover: z.base64().max(21_848).optional(),
});
export type Sealed = z.infer<typeof sealed>;

export const lease = z.strictObject({
  validator: validatorId,
  term,
  /** The recorded active. */
  holder: nodeId,
  phase: z.enum(phases),
  /** The execution that drives this term; `enrol` before the first. */
  claim: executionName,
  candidate: nodeId,
  /**
   * The term in which `holder` was released or enrolled: the term its guard's `armed` report must
   * name.
   */
  releasedTerm: term,
  evidence: evidence.optional(),
  sealed: sealed.optional(),
  /** Nothing at or below this may be signed by the holder of this term. */
  watermark: watermark.optional(),
  /** A new value wakes the guards (core/guard/pace.ts). No transition reads it. */
  call: z
    .string()
    .regex(/^[a-f0-9]{16}$/, 'expected 16 hex digits')
    .optional(),
  version: z.number().int().min(1),
  attempt: attemptId,
});
export type Lease = z.infer<typeof lease>;

export type TransitionName =
  'Enrol' | 'TakeTerm' | 'RecordProof' | 'Release' | 'Settle' | 'Reinstate' | 'RaiseFloor' | 'End';

/** What must be true of the stored item; `absent` means that there is no item. */
export type Expectation =
  | { readonly absent: true }
  | {
      readonly absent: false;
      readonly term: Term;
      readonly phases: readonly Phase[];
      readonly claim?: ExecutionName;
    };

type Optional = 'evidence' | 'sealed' | 'watermark';

/** One conditional write. `version` rises by one with each. */
export interface LeaseWrite {
  readonly transition: TransitionName;
  readonly validator: ValidatorId;
  readonly attempt: AttemptId;
  readonly expect: Expectation;
  readonly set: Partial<Omit<Lease, 'validator' | 'version' | 'attempt' | 'call'>>;
  readonly remove: readonly Optional[];
}

/** What became of a write. `unknown`: no answer from the table; it may or may not have happened. */
export type WriteOutcome =
  | { readonly outcome: 'done'; readonly lease: Lease; readonly earlier: boolean }
  | { readonly outcome: 'refused'; readonly found: Lease | undefined }
  | { readonly outcome: 'unknown'; readonly cause: unknown };

export const enrol = (of: {
  validator: ValidatorId;
  holder: NodeId;
  evidence: Evidence;
  attempt: AttemptId;
  sealed?: Sealed;
  watermark?: Watermark;
}): LeaseWrite => {
  const first = 1 as Term;
  return {
    transition: 'Enrol',
    validator: of.validator,
    attempt: of.attempt,
    expect: { absent: true },
    set: {
      term: first,
      holder: of.holder,
      phase: 'HELD',
      claim: 'enrol' as ExecutionName,
      candidate: of.holder,
      releasedTerm: first,
      evidence: of.evidence,
      ...(of.sealed ? { sealed: of.sealed } : {}),
      ...(of.watermark ? { watermark: of.watermark } : {}),
    },
    remove: [],
  };
};

/**
 * Takes the next term from exactly the (term, phase) that was assessed. The holder stays: it is the
 * one to fence.
 * @param by.reports the nodes' reports. The new term is above every term in them, because a restored
 * lease can be behind the nodes.
 */
export const takeTerm = (
  seen: Lease,
  by: {
    claim: ExecutionName;
    candidate: NodeId;
    attempt: AttemptId;
    reports?: readonly (PlacedReport | undefined)[];
  },
): LeaseWrite => ({
  transition: 'TakeTerm',
  validator: seen.validator,
  attempt: by.attempt,
  expect: { absent: false, term: seen.term, phases: [seen.phase] },
  set: {
    term: termAfter(seen, by.reports ?? []),
    phase: 'FENCING',
    claim: by.claim,
    candidate: by.candidate,
  },
  remove: ['evidence', 'sealed'],
});

/** The part of the lease an execution drives: its term and its own name. */
export interface Driven {
  readonly validator: ValidatorId;
  readonly term: Term;
  readonly claim: ExecutionName;
}

export const recordProof = (
  of: Driven,
  by: { evidence: Evidence; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'RecordProof',
  validator: of.validator,
  attempt: by.attempt,
  expect: { absent: false, term: of.term, phases: ['FENCING'], claim: of.claim },
  set: { phase: 'FENCED', evidence: by.evidence },
  remove: [],
});

export const release = (
  of: Driven,
  by: { candidate: NodeId; watermark?: Watermark; sealed?: Sealed; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'Release',
  validator: of.validator,
  attempt: by.attempt,
  expect: { absent: false, term: of.term, phases: ['FENCED'], claim: of.claim },
  set: {
    phase: 'RELEASED',
    holder: by.candidate,
    releasedTerm: of.term,
    ...(by.sealed ? { sealed: by.sealed } : {}),
    ...(by.watermark ? { watermark: by.watermark } : {}),
  },
  remove: [],
});

export const settle = (of: Driven, by: { attempt: AttemptId }): LeaseWrite => ({
  transition: 'Settle',
  validator: of.validator,
  attempt: by.attempt,
  expect: { absent: false, term: of.term, phases: ['RELEASED'], claim: of.claim },
  set: { phase: 'HELD' },
  remove: [],
});

/**
 * Gives a new term to the recorded active itself. `holder` is what the caller read in this very
 * term.
 */
export const reinstate = (
  of: Driven,
  by: { holder: NodeId; watermark?: Watermark; sealed?: Sealed; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'Reinstate',
  validator: of.validator,
  attempt: by.attempt,
  expect: { absent: false, term: of.term, phases: ['FENCING', 'FENCED'], claim: of.claim },
  set: {
    term: nextTerm(of.term),
    phase: 'RELEASED',
    holder: by.holder,
    candidate: by.holder,
    releasedTerm: nextTerm(of.term),
    ...(by.sealed ? { sealed: by.sealed } : {}),
    ...(by.watermark ? { watermark: by.watermark } : {}),
  },
  remove: ['evidence'],
});

/** Makes every later holder start above `floor`. Only from HELD, where no release is in flight. */
export const raiseFloor = (
  seen: Lease,
  by: { floor: Watermark; attempt: AttemptId },
): LeaseWrite => ({
  transition: 'RaiseFloor',
  validator: seen.validator,
  attempt: by.attempt,
  expect: { absent: false, term: seen.term, phases: ['HELD'] },
  set: { watermark: highest(seen.watermark ?? null, by.floor) ?? by.floor },
  remove: [],
});

/** The claim under which an operator takes the last term of a retired validator. */
export const endClaim = 'retired' as ExecutionName;

/** Ends a lease whose holder an execution has already fenced. That execution can no longer release. */
export const end = (seen: Lease, by: { attempt: AttemptId }): LeaseWrite => ({
  transition: 'End',
  validator: seen.validator,
  attempt: by.attempt,
  expect: { absent: false, term: seen.term, phases: ['FENCED'] },
  set: { claim: endClaim },
  remove: [],
});

/** The last holder is proven fenced, and no other node is about to get the key. */
export const isEnded = (found: Lease | undefined): boolean =>
  found?.phase === 'FENCED' && found.claim === endClaim;

/**
 * True when the stored item meets the expectation. The same judgement DynamoDB makes of the
 * compiled condition.
 */
export const meets = (found: Lease | undefined, expect: Expectation): boolean => {
  if (expect.absent) return found === undefined;
  return (
    found !== undefined &&
    found.term === expect.term &&
    expect.phases.includes(found.phase) &&
    (expect.claim === undefined || found.claim === expect.claim)
  );
};

/** The write as the table would judge it: done, done earlier (its reply was lost), or refused. */
export const applyWrite = (found: Lease | undefined, write: LeaseWrite): WriteOutcome => {
  if (meets(found, write.expect)) {
    const kept: Partial<Lease> = { ...found };
    for (const field of write.remove) delete kept[field];
    const next = {
      ...kept,
      ...write.set,
      validator: write.validator,
      attempt: write.attempt,
      version: (found?.version ?? 0) + 1,
    } as Lease;
    return { outcome: 'done', lease: next, earlier: false };
  }
  if (found?.attempt === write.attempt) return { outcome: 'done', lease: found, earlier: true };
  return { outcome: 'refused', found };
};
