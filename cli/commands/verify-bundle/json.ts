import { z } from 'zod';
import { text, count, hash } from '../../io/json-fields.ts';

export const verifyBundleJson = z.object({
  file: text,
  ok: z.boolean(),
  /** The defect, if any. `line` is null if it concerns the whole file. */
  broken: z.object({ line: count.nullable(), why: text }).nullable(),
  execution: text.nullable(),
  records: count,
  last: hash.nullable(),
  expected: z.boolean().nullable(),
  claims: z.array(
    z.object({ claim: text, state: z.enum(['holds', 'broken', 'unknown']), sentence: text }),
  ),
});
