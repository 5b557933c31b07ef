import * as z from 'zod';
import {
  attemptId,
  nodeId,
  validatorId,
  type AttemptId,
  type NodeId,
  type ValidatorId,
} from './ids.ts';
import {
  compareWatermarks,
  covers,
  maxWatermark,
  watermark,
  type Watermark,
  isSameWatermark,
} from './watermark.ts';

/**
 * Active-active signing (`custody: gate`): several nodes run signers for one validator, and an
 * arbiter decides which signature may leave.
 *
 * The arbiter is one DynamoDB item, opened with a starting watermark. A signer signs a duty, claims
 * it with one conditional write, and returns the signature only if the claim succeeds:
 *
 *     open, duty above the watermark   ──▶ won: the signature may leave
 *     open, same message as stored     ──▶ repeat: only the stored signature may leave
 *     anything else, or no item        ──▶ refused: nothing leaves
 *     no response                      ──▶ nothing leaves; the claim may be retried
 *
 * Once the arbiter is closed, no claim wins or repeats, and its watermark is exactly the last duty
 * that may have been signed.
 */

/**
 * The timestamp in a signed CometBFT message. The 64-bit seconds are a string, because a number
 * cannot hold them.
 */
export const signedTime = z.strictObject({
  seconds: z
    .string()
    .regex(/^-?\d{1,19}$/, { abort: true })
    .refine((text) => BigInt.asIntN(64, BigInt(text)) === BigInt(text)),
  nanos: z.int32(),
});

/** The one signature that may ever leave for a duty. */
export const claimedSignature = z.strictObject({
  /** Hash of the duty's content without its timestamp. */
  content: z.string().regex(/^[a-f0-9]{64}$/),
  signature: z.base64().min(1).max(1_000),
  /**
   * The timestamp that was signed along with the content, or null if the chain's messages have
   * none.
   */
  time: signedTime.nullable(),
  /** The node that made the claim, for display. */
  signer: nodeId,
});
export type ClaimedSignature = z.infer<typeof claimedSignature>;

/**
 * One sequence of duties, with an arbiter item of its own. On Ethereum each key has one lane for
 * blocks and one for votes. Other chains need none.
 */
export const lane = z.string().regex(/^[a-z0-9]{1,120}$/);
export type Lane = z.infer<typeof lane>;

export const arbiter = z.strictObject({
  validator: validatorId,
  lane: lane.optional(),
  phase: z.enum(['open', 'closed']),
  /** The highest duty that may have been signed, through this arbiter or before it was opened. */
  watermark,
  /** Null until a claim wins. `watermark` is then the starting watermark. */
  claimed: claimedSignature.nullable(),
  /** Each write increments it. */
  version: z.number().int().min(1),
  attempt: attemptId,
});
export type Arbiter = z.infer<typeof arbiter>;

/** One conditional write: the item must be open, and its watermark below `duty`. */
export interface DutyClaim {
  readonly validator: ValidatorId;
  readonly lane?: Lane | undefined;
  /** The same for every retry of the claim. */
  readonly attempt: AttemptId;
  readonly duty: Watermark;
  readonly claimed: ClaimedSignature;
}

/** Identifies a message that another signer may already have signed. */
export type SignatureQuery = Pick<DutyClaim, 'validator' | 'lane' | 'duty'> & {
  readonly claimed: Pick<ClaimedSignature, 'content'>;
};

/** One conditional write: the item must not exist. A closed arbiter is never reopened. */
export interface OpenRequest {
  readonly validator: ValidatorId;
  readonly lane?: Lane | undefined;
  readonly attempt: AttemptId;
  readonly startingWatermark: Watermark;
}

/** One conditional write: the item must be open. */
export interface CloseRequest {
  readonly validator: ValidatorId;
  readonly lane?: Lane | undefined;
  readonly attempt: AttemptId;
}

/** One conditional write: the item must be open, and still have this version. */
export interface RaiseRequest {
  readonly validator: ValidatorId;
  readonly lane?: Lane | undefined;
  readonly attempt: AttemptId;
  readonly version: number;
  readonly watermark: Watermark;
}

/** The result of a claim. Only `won` and `repeat` carry a signature that may leave. */
export type ClaimOutcome =
  | { readonly outcome: 'won'; readonly item: Arbiter; readonly claimed: ClaimedSignature }
  | { readonly outcome: 'repeat'; readonly claimed: ClaimedSignature }
  | { readonly outcome: 'refused'; readonly found: Arbiter | undefined };

/**
 * There was no reliable response, so the write may or may not have been applied. No signature
 * leaves. The write may be retried.
 */
export interface UnknownOutcome {
  readonly outcome: 'unknown';
  readonly cause: unknown;
}

/** The result of opening, raising or closing. `earlier` means that it had already been done. */
export type ArbiterOutcome =
  | { readonly outcome: 'done'; readonly item: Arbiter; readonly earlier: boolean }
  | { readonly outcome: 'refused'; readonly found: Arbiter | undefined };

/**
 * True if the duty may be signed after `current`. An Ethereum attestation needs a higher target and
 * a source that is not lower, which rules out double and surround votes.
 */
export const isAbove = (duty: Watermark, current: Watermark): boolean => {
  if (duty.kind === 'eip3076') {
    return current.kind === duty.kind && covers(duty, current) && duty.target > current.target;
  }
  return duty.kind === current.kind && compareWatermarks(duty, current) > 0;
};

/**
 * A refused claim still yields the stored signature if the open arbiter holds the same message.
 * This recovers a claim whose response was lost, and shares the signature of another signer that
 * won.
 */
export const resolveRefusedClaim = (
  stored: Arbiter | undefined,
  claim: SignatureQuery,
): ClaimOutcome =>
  stored?.phase === 'open' &&
  stored.claimed &&
  isSameWatermark(stored.watermark, claim.duty) &&
  stored.claimed.content === claim.claimed.content
    ? { outcome: 'repeat', claimed: stored.claimed }
    : { outcome: 'refused', found: stored };

/**
 * Tries to resolve a message from a consistent read, which costs a fifth of a write. Returns null
 * if a claim could win, and otherwise what a refused claim would yield.
 */
export const precheckClaim = (
  stored: Arbiter | undefined,
  query: SignatureQuery,
): ClaimOutcome | null =>
  stored?.phase === 'open' && isAbove(query.duty, stored.watermark)
    ? null
    : resolveRefusedClaim(stored, query);

/**
 * The reference model of a claim. It wins only if the arbiter exists, is open, and has a lower
 * watermark of the same kind.
 */
export const applyClaim = (stored: Arbiter | undefined, claim: DutyClaim): ClaimOutcome => {
  const wins = stored?.phase === 'open' && isAbove(claim.duty, stored.watermark);
  if (!wins) return resolveRefusedClaim(stored, claim);
  const item: Arbiter = {
    ...stored,
    watermark: claim.duty,
    claimed: claim.claimed,
    attempt: claim.attempt,
    version: stored.version + 1,
  };
  return { outcome: 'won', item, claimed: claim.claimed };
};

/** A refused open had already succeeded if the item carries the same attempt id. */
export const resolveRefusedOpen = (
  stored: Arbiter | undefined,
  { attempt }: OpenRequest,
): ArbiterOutcome =>
  stored?.attempt === attempt
    ? { outcome: 'done', item: stored, earlier: true }
    : { outcome: 'refused', found: stored };

export const applyOpen = (stored: Arbiter | undefined, request: OpenRequest): ArbiterOutcome => {
  const { validator, lane: requestedLane, attempt, startingWatermark } = request;
  if (stored !== undefined) return resolveRefusedOpen(stored, request);
  return {
    outcome: 'done',
    item: {
      validator,
      ...(requestedLane === undefined ? {} : { lane: requestedLane }),
      phase: 'open',
      watermark: startingWatermark,
      claimed: null,
      version: 1,
      attempt,
    },
    earlier: false,
  };
};

/**
 * Plans the write that raises an arbiter to a starting watermark, after a restore or for a key that
 * returns. Returns null if the
 * arbiter already refuses every claim below it.
 */
export const planRaise = (
  stored: Arbiter | undefined,
  { startingWatermark, attempt }: Pick<OpenRequest, 'startingWatermark' | 'attempt'>,
): RaiseRequest | null => {
  if (stored?.phase !== 'open' || covers(stored.watermark, startingWatermark)) return null;
  const { validator, version } = stored;
  const raised = maxWatermark(stored.watermark, startingWatermark) ?? startingWatermark;
  return { validator, lane: stored.lane, attempt, version, watermark: raised };
};

/** The stored signature is dropped: it belongs to the old watermark. */
export const applyRaise = (stored: Arbiter | undefined, request: RaiseRequest): ArbiterOutcome => {
  if (stored?.phase !== 'open' || stored.version !== request.version) {
    return { outcome: 'refused', found: stored };
  }
  const { attempt, version } = request;
  const item = {
    ...stored,
    watermark: request.watermark,
    claimed: null,
    attempt,
    version: version + 1,
  };
  return { outcome: 'done', item, earlier: false };
};

/** A refused close counts as done if the arbiter is closed, no matter which caller closed it. */
export const resolveRefusedClose = (stored: Arbiter | undefined): ArbiterOutcome =>
  stored?.phase === 'closed'
    ? { outcome: 'done', item: stored, earlier: true }
    : { outcome: 'refused', found: stored };

export const applyClose = (
  stored: Arbiter | undefined,
  { attempt }: CloseRequest,
): ArbiterOutcome =>
  stored?.phase === 'open'
    ? {
        outcome: 'done',
        item: { ...stored, phase: 'closed', attempt, version: stored.version + 1 },
        earlier: false,
      }
    : resolveRefusedClose(stored);

/**
 * The attempt id is derived from the node and the content, so that every retry is the same claim.
 */
export const buildClaim = (options: {
  validator: ValidatorId;
  lane?: Lane;
  node: NodeId;
  duty: Watermark;
  claimed: Omit<ClaimedSignature, 'signer'>;
}): DutyClaim => ({
  validator: options.validator,
  lane: options.lane,
  attempt: `${options.node}/${options.claimed.content}` as AttemptId,
  duty: options.duty,
  claimed: { ...options.claimed, signer: options.node },
});
