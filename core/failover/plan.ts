import * as z from 'zod';
import { evidenceKinds } from '../safety/evidence.ts';
import { executionName, nodeId, term, validatorId } from '../safety/ids.ts';
import { phases } from '../safety/lease.ts';
import { loweredFloor } from './lower-floor.ts';

export const cause = z.strictObject({
  kind: z.enum(['verdict', 'distress', 'operator', 'alarm', 'drill']),
  /** Who asked: `watch`, an alarm's name, `schedule` for a drill, or the ARN of a person. */
  by: z.string().min(1).max(2_048),
  reason: z.string().min(1).max(1_000),
});
export type Cause = z.infer<typeof cause>;

/** What an execution is about to do, decided once by Assess; people approve exactly this. */
export const plan = z.strictObject({
  validator: validatorId,
  kind: z.enum(['failover', 'switchover']),
  execution: executionName,
  cause,
  /** Lease as assessed: TakeTerm takes exactly this term and phase. */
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
  /** Nothing moves then: the holder gets a new term with this floor. */
  lower: loweredFloor.optional(),
  /** Hash of the validator's configuration when this was planned. */
  config: z.string().length(64),
});
export type Plan = z.infer<typeof plan>;
