import { z } from 'zod';
import { text, validator } from '../../io/json-fields.ts';
import { findingJson } from '../../operations/checks/json.ts';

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

/** With custody gate, these take the place of the phases that move the key. */
export const memberPhaseNames = { moves: 'members', switchover: 'take-out' } as const;

const phaseName = z.enum([...phaseNames, ...Object.values(memberPhaseNames)]);
export type PhaseName = z.output<typeof phaseName>;

/** `next` is what someone must do before the command can continue, or null if it has finished. */
export const protectJson = z.object({
  validator,
  done: z.boolean(),
  phases: z.array(
    z.object({ name: phaseName, done: z.boolean(), skipped: z.literal(true).optional() }),
  ),
  message: text,
  next: text.nullable(),
  /** At the end: the doctor's rows that are `fail` or `unknown`, if there are any. */
  problems: z.array(findingJson).optional(),
  /** Set while the validator is down for its hand-over. */
  down: z.literal(true).optional(),
});
