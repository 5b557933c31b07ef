import { z } from 'zod';
import { text, validator } from '../../io/json-fields.ts';

export const phaseNames = [
  'describe',
  'add',
  'prepare',
  'fences',
  'seal',
  'hand-over',
  'moves',
  'switchover',
  'remove-key',
] as const;

/** `next` is what someone must do before the command can continue, or null if it has finished. */
export const protectJson = z.object({
  validator,
  done: z.boolean(),
  phases: z.array(
    z.object({ name: z.enum(phaseNames), done: z.boolean(), skipped: z.literal(true).optional() }),
  ),
  message: text,
  next: text.nullable(),
  /** Set while the validator is down for its hand-over. */
  down: z.literal(true).optional(),
});
