import { z } from 'zod';
import { clearance, suspicion } from '../../../core/failover/limits/breaker.ts';
import { count, ms, text } from '../../io/json-fields.ts';

export const breakerJson = z.union([
  z.object({
    frozen: z.boolean(),
    sentence: text.nullable(),
    open: z.array(suspicion),
    /** Manual stops of all failovers. */
    stops: z.array(z.object({ number: count, by: text, reason: text, atMs: ms })),
    last: count.nullable(),
    cleared: z.array(clearance.shape.history.element),
    /** Automatic failovers in the last hour, by chain. */
    chains: z.array(
      z.object({
        chain: text,
        validator: text,
        most: count.nullable(),
        heldBy: z.enum(['limit', 'freeze']).nullable(),
        liftedUntil: text.nullable(),
        started: z.array(
          z.object({ execution: text, atMs: ms, refused: z.boolean(), status: text.nullable() }),
        ),
        trouble: text.nullable(),
      }),
    ),
    /** The same for all chains together. */
    fleet: z.object({
      most: count.nullable(),
      heldBy: z.enum(['limit', 'freeze']).nullable(),
      liftedUntil: text.nullable(),
      started: count,
      trouble: text.nullable(),
    }),
  }),
  /** With --clear. `halfway` lists the validators left without a signer; null if unknown. */
  z.object({
    frozen: z.boolean(),
    cleared: count,
    by: text,
    reason: text,
    halfway: z.array(text).nullable(),
  }),
  /** With --trip. `stopped` is false if an operator had already stopped failovers. */
  z.object({
    frozen: z.literal(true),
    stopped: z.boolean(),
    last: count.nullable(),
    sentence: text,
    by: text,
    reason: text,
    told: z.boolean(),
    halfway: z.array(text).nullable(),
  }),
  /** With --lift. */
  z.object({ lifted: text, by: text, reason: text, untilMs: ms }),
]);
