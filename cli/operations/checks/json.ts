import { z } from 'zod';
import { healthStates } from './finding.ts';
import { text, ms, validator } from '../../io/json-fields.ts';

export const findingJson = z.object({
  check: text,
  validator: validator.nullable(),
  node: text.nullable(),
  state: z.enum(healthStates),
  sentence: text,
  next: text.nullable(),
  /** With --self-test: a stable code for the cause, or null if the check passed. */
  reason: text.nullable().optional(),
  /** With --self-test: how long the check took. */
  durationMs: ms.optional(),
});
