import { z } from 'zod';
import { text, ms, validator } from '../../io/json-fields.ts';

/** Set if the command acted on `baton watch`, and on no stack. */
const watch = z.literal(true).optional();

const pausedJson = z.object({
  validator,
  paused: z.literal(true),
  by: text,
  reason: text,
  untilMs: ms.nullable(),
});

/** The second form is for several validators, a label or --all. */
export const pauseJson = z.union([
  pausedJson.extend({ watch }),
  z.object({ validators: z.array(pausedJson.extend({ kept: z.boolean() })), watch }),
]);

const resumedJson = z.object({ validator, paused: z.literal(false) });

export const resumeJson = z.union([
  resumedJson.extend({ watch }),
  z.object({ validators: z.array(resumedJson.extend({ wasPaused: z.boolean() })), watch }),
]);
