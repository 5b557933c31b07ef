import * as z from 'zod';
import { batchRef } from '../safety/approval.ts';
import { evidenceKinds } from '../safety/evidence.ts';
import { executionName, nodeId, term, validatorId } from '../safety/ids.ts';
import { phases } from '../safety/lease.ts';
import { toOneLine } from '../safety/text.ts';
import { loweredWatermark } from './lower-floor.ts';

export const cause = z.strictObject({
  kind: z.enum(['verdict', 'distress', 'operator', 'alarm', 'drill']),
  /** The requester: `watch`, an alarm's name, `schedule` for a drill, or an operator's ARN. */
  by: z.string().min(1).max(2_048),
  reason: z.string().min(1).max(1_000),
});
export type Cause = z.infer<typeof cause>;

/** An obstacle that approvers may set aside, in every mode. */
const override = z.strictObject({
  kind: z.enum(['limit', 'drain', 'vantages', 'source']),
  message: z.string(),
});
export type Override = z.infer<typeof override>;

/**
 * What an execution is going to do. Assess decides it once, and approvers approve exactly this.
 * Earlier command lines drop a plan with an unknown field, so an ordinary move must gain none.
 * `overrides` and `undoes` must stay here: release 0.4 reads them from nowhere else.
 */
export const plan = z.strictObject({
  validator: validatorId,
  kind: z.enum(['failover', 'switchover']),
  execution: executionName,
  cause,
  /** The lease as it was assessed. TakeTerm requires exactly this term and phase. */
  term,
  phase: z.enum(phases),
  holder: nodeId,
  candidate: nodeId,
  accepts: z.array(z.enum(evidenceKinds)).min(1),
  approval: z.strictObject({
    required: z.boolean(),
    quorum: z.number().int().min(1),
    approvers: z.array(z.string()),
  }),
  /**
   * If set, the key does not move: the holder gets a new term with this lower starting watermark.
   */
  lower: loweredWatermark.optional(),
  /**
   * Set if the plan finishes a move whose execution, `claim`, has ended. With `keepsTerm` it takes
   * that term over, with its proof, instead of taking a new one.
   */
  resumes: z.strictObject({ claim: executionName, keepsTerm: z.boolean() }).optional(),
  /** Set if the candidate is the holder, and its guard can continue only after a proof. */
  fencesHolder: z.literal(true).optional(),
  /** Set if the candidate's machine is being drained, and the validator is down. */
  lastResort: z.literal(true).optional(),
  overrides: z.array(override).min(1).optional(),
  /** Only release 0.4 stored this in a plan. It is now `wayBack` of the approval record. */
  wayBack: z.literal(true).optional(),
  /** Set if this is the way back: the execution whose approval covers it. */
  undoes: executionName.optional(),
  /** The other validators that sign on the holder's machine, if Baton may cut its power. */
  neighbours: z.array(validatorId).min(1).optional(),
  /** Set if the plan is one move of this list, whose approval then covers it. */
  batch: batchRef.optional(),
  /** The hash of the validator's configuration at planning time. */
  config: z.string().length(64),
});
export type Plan = z.infer<typeof plan>;

export const hasOverride = ({ overrides = [] }: Plan, kind: Override['kind']): boolean =>
  overrides.some((entry) => entry.kind === kind);

export const namedNode = z.strictObject({ id: nodeId, name: z.string().overwrite(toOneLine) });
export type NamedNode = z.infer<typeof namedNode>;

/** False if the holder only gets a new term, or if an earlier execution has already fenced it. */
export const needsProof = (
  move: Pick<Plan, 'holder' | 'candidate' | 'fencesHolder' | 'resumes' | 'phase'>,
): boolean =>
  (move.candidate !== move.holder || move.fencesHolder === true) &&
  !(move.resumes?.keepsTerm === true && move.phase === 'FENCED');

/** A planned new term for the holder, which signs until then. */
export const isInPlace = (move: Plan): boolean =>
  move.kind === 'switchover' && move.phase === 'HELD' && !needsProof(move);
