import { z } from 'zod';
import { moveStates } from '../../../core/drain/moves.ts';
import { drainStates } from '../../../core/drain/progress.ts';
import { batchId, executionName, nodeId } from '../../../core/safety/ids.ts';
import { text, ms, count, validator } from '../../io/json-fields.ts';

/** The JSON output of drains, and of returns to the preferred nodes. */

export const kind = z.enum(['drain', 'return']);
export const machines = z.array(z.object({ id: nodeId, name: text }));
export const obstacles = z.array(
  z.object({ code: text, validator: validator.nullable(), message: text, next: text }),
);

export const moveListJson = z.object({
  /** Null if nothing was requested. */
  id: batchId.nullable(),
  kind,
  /** `planned` with --dry-run. */
  state: z.enum(['planned', ...drainStates]),
  safeToReboot: z.boolean(),
  /** The list had been requested before this command ran. */
  attached: z.boolean(),
  machines,
  moves: z.array(
    z.object({
      validator,
      from: nodeId,
      to: nodeId,
      wave: count,
      state: z.enum(moveStates),
      execution: executionName.nullable(),
      /** In a plan, the duties that it may miss. Later, why it failed or was skipped. */
      message: text.nullable(),
      /** Set if Baton cut the power of `from`. */
      poweredOff: z.boolean().optional(),
    }),
  ),
  /** The arguments of `baton approve`, while the list waits for it. */
  approval: z.object({ validator, plan: text, expiresAtMs: ms }).nullable(),
  obstacles,
  next: text.nullable(),
});
