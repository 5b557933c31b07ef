import { z } from 'zod';
import { executionName } from '../../../core/safety/ids.ts';
import { text, count, validator } from '../../io/json-fields.ts';

/** The JSON output of `bundle` and `verify-bundle`. */

const hash = z.string().regex(/^[a-f0-9]{64}$/);
export const bundleJson = z.object({
  validator,
  execution: executionName,
  file: text,
  records: count,
  last: hash,
});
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
