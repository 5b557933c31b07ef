import { z } from 'zod';
import { clearance, suspicion } from '../../core/failover/breaker.ts';

/** What `--json` prints about alerts and the breaker. */

const text = z.string();
const ms = z.number();
const count = z.number().int().min(0);

/**
 * What each destination of the relay made of an alert test, by its name; null when the relay has
 * told nothing.
 */
const relays = z.record(text, z.object({ kind: text, taken: z.boolean(), how: text, atMs: ms }));

export const jsonOfAlerts = {
  breaker: z.union([
    z.object({
      frozen: z.boolean(),
      sentence: text.nullable(),
      open: z.array(suspicion),
      /** Of people, who stopped all failovers. */
      stops: z.array(z.object({ number: count, by: text, reason: text, atMs: ms })),
      last: count.nullable(),
      cleared: z.array(clearance.shape.history.element),
      /** Failovers that started by themselves within an hour. */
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
    }),
    /** With --clear. `halfway`: nobody signs for these; null when that is not known. */
    z.object({
      frozen: z.boolean(),
      cleared: count,
      by: text,
      reason: text,
      halfway: z.array(text).nullable(),
    }),
    /** With --trip. `stopped` is false when a person had stopped them before. */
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
    /** `relays` with --wait alone. */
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
