import * as z from 'zod';
import { evidenceKinds } from '../safety/evidence.ts';
import { term } from '../safety/ids.ts';
import { toOneLine } from '../safety/text.ts';

/**
 * A fenced node is not a candidate until Rejoin or an operator has readmitted it. Its guard may be
 * alive, but the cause of its failure is still unknown.
 */

export const quarantine = z.strictObject({
  /** The term in which it was fenced. */
  term,
  kind: z.enum(evidenceKinds),
  atMs: z.number().int().min(0),
  /** Who readmitted it, and why. */
  ended: z
    .strictObject({
      by: z.string().overwrite(toOneLine).min(1).max(2_048),
      reason: z.string().overwrite(toOneLine).min(1).max(1_000),
      atMs: z.number().int().min(0),
    })
    .optional(),
});
export type Quarantine = z.infer<typeof quarantine>;

export const isQuarantined = (record: Quarantine | undefined): boolean =>
  record !== undefined && record.ended === undefined;
