import * as z from 'zod';
import { batchId, nodeId, validatorId } from '../../safety/ids.ts';
import { toOneLine } from '../../safety/text.ts';
import { cause } from '../plan.ts';

/** The move that an execution is started for. */

/** A timestamp in the format that Step Functions reads: UTC, to the second. */
export const instant = z
  .string()
  .regex(/^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}Z$/, 'expected a time like 2026-11-28T02:00:00Z')
  .refine((text) => !Number.isNaN(Date.parse(text)), 'expected a valid date and time');

export const moveRequest = z.strictObject({
  validator: validatorId,
  kind: z.enum(['failover', 'switchover']),
  to: nodeId.optional(),
  /** Lowers the holder's starting watermark instead of moving the key. */
  lowerFloor: z.literal(true).optional(),
  /** With `to` naming the holder: gives it a new term. */
  inPlace: z.literal(true).optional(),
  /** The list of moves that this one belongs to. Only Baton's functions set it. */
  batch: batchId.optional(),
  // Sanitized here and not in the plan, whose hash must stay as it was stored.
  cause: cause.extend({
    by: cause.shape.by.overwrite(toOneLine),
    reason: cause.shape.reason.overwrite(toOneLine),
  }),
  /** A planned move waits until `notBefore`, and is refused from `notAfter` on. */
  notBefore: instant.optional(),
  notAfter: instant.optional(),
});

export const hasValidWindow = ({
  kind,
  to,
  notBefore,
  notAfter,
}: z.output<typeof moveRequest>): boolean => {
  if (notBefore === undefined && notAfter === undefined) return true;
  if (notBefore === undefined || notAfter === undefined || to === undefined) return false;
  return kind === 'switchover' && Date.parse(notBefore) < Date.parse(notAfter);
};
export const invalidWindowIssue = {
  error: 'only a switchover to a named node may be planned, with notBefore before notAfter',
  path: ['notBefore'],
};
