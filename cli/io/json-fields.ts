import { z } from 'zod';
import { nodeId, term, validatorId } from '../../core/safety/ids.ts';
import { phases } from '../../core/safety/lease.ts';

/** Fields that several commands print. */

export const text = z.string();
export const ms = z.number();
export const validator = validatorId;
export const lease = z.object({ term, phase: z.enum(phases), holder: nodeId, claim: text });
export const count = z.number().int().min(0);
