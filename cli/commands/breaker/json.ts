import { z } from 'zod';
import { clearance, suspicion } from '../../../core/failover/limits/breaker.ts';
import { count, ms, text } from '../../io/json-fields.ts';

/** What `--json` prints about alerts and the breaker. */

/** The result of an alert test at each relay destination, by name. Null until the relay reports. */
const relays = z.record(text, z.object({ kind: text, taken: z.boolean(), how: text, atMs: ms }));

export const alertsJson = {
  breaker: z.union([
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
  ]),
  'alert-test': z.union([
    /** `relays` is present only with --wait. */
    z.object({ sent: z.literal(true), by: text, test: text, relays: relays.nullable().optional() }),
    z.object({ acknowledged: z.literal(true), by: text, atMs: ms }),
    z.object({
      newest: z
        .object({
          test: text.nullable(),
          sentAtMs: ms,
          by: text,
          acknowledged: z.object({ by: text, atMs: ms }).nullable(),
          relays: relays.nullable(),
        })
        .nullable(),
    }),
  ]),
} as const;
