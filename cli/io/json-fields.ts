import { z } from 'zod';
import { nodeId, term, validatorId } from '../../core/safety/ids.ts';
import { phases } from '../../core/safety/lease.ts';
import { allVerdictStates } from '../../core/watch/verdict.ts';
import { errorCodes, errorReasons } from '../../core/errors.ts';

/** Fields that several commands print. */

export const text = z.string();
export const ms = z.number();
export const validator = validatorId;
export const lease = z.object({ term, phase: z.enum(phases), holder: nodeId, claim: text });
export const count = z.number().int().min(0);

export const hash = z.string().regex(/^[a-f0-9]{64}$/);

export const health = z.enum([...allVerdictStates, 'unknown']);

export const errorJson = z.object({
  error: z.object({
    code: z.enum([...errorCodes, 'Unexpected']),
    reason: z.enum(errorReasons).optional(),
    message: text,
    fix: text,
    field: text.optional(),
  }),
});
