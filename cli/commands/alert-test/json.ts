import { z } from 'zod';
import { ms, text } from '../../io/json-fields.ts';

/** The result of an alert test at each relay destination, by name. Null until the relay reports. */
const relays = z.record(text, z.object({ kind: text, taken: z.boolean(), how: text, atMs: ms }));

export const alertTestJson = z.union([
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
]);
