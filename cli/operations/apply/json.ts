import { z } from 'zod';
import { text, count, validator } from '../../io/json-fields.ts';
import { findingJson } from '../checks/json.ts';
import { monitoredChange } from '../plan/json.ts';

export const applyJson = z.object({
  changes: z.array(z.object({ validator, kind: z.enum(['enrol', 'change', 'unchanged']) })),
  /** The validators that are only monitored or prepared, if there are any. */
  monitored: z.array(monitoredChange).optional(),
  /** Set if the stack is too old to monitor them. */
  warning: text.optional(),
  applied: z.boolean(),
  /** The executions that give holders their new keys, if there are any. */
  executions: z.array(text).optional(),
  /** With `--wait`: what was checked before the hand-over. */
  checks: z.array(findingJson).optional(),
  /** With `--wait`: how long the chain showed no signature, if it showed one before. */
  downMs: count.optional(),
});
