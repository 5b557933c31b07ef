import { z } from 'zod';
import { evidenceKinds } from '../../../core/safety/evidence.ts';
import { text, ms, validator } from '../../io/json-fields.ts';

export const historyJson = z.object({
  validator,
  /** Newest first, whatever the outcome. `end` is RUNNING until an attempt ends. */
  attempts: z.array(
    z.object({
      execution: text,
      startedMs: ms,
      askedBy: text,
      answeredBy: z.array(text),
      end: text,
      sentence: text.nullable(),
      downMs: ms.nullable(),
    }),
  ),
  moves: z.array(
    z.object({
      execution: text,
      settledMs: ms,
      status: text.nullable(),
      end: text.nullable(),
      sentence: text.nullable(),
      tookMs: ms.nullable(),
      evidence: z.enum(evidenceKinds).nullable(),
    }),
  ),
});
