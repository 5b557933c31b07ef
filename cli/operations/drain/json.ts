import { z } from 'zod';
import { moveStates } from '../../../core/drain/moves.ts';
import { drainStates } from '../../../core/drain/progress.ts';
import { batchId, executionName, nodeId } from '../../../core/safety/ids.ts';
import { text, ms, count, validator } from '../../io/json-fields.ts';

/** The JSON output of drains, and of returns to the preferred nodes. */

const kind = z.enum(['drain', 'return']);
const machines = z.array(z.object({ id: nodeId, name: text }));
const obstacles = z.array(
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
    }),
  ),
  /** The arguments of `baton approve`, while the list waits for it. */
  approval: z.object({ validator, plan: text, expiresAtMs: ms }).nullable(),
  obstacles,
  next: text.nullable(),
});

export const undoDrainJson = z.object({
  undone: machines,
  /** The drains that were still running. */
  cancelled: z.array(batchId),
  /** The validators that prefer one of the machines, and sign elsewhere. */
  away: z.array(validator),
});

export const cancelListJson = z.object({
  id: batchId,
  kind,
  cancelled: z.boolean(),
  by: text,
  /** The validators whose moves had begun. */
  underWay: z.array(validator),
});

/** An entry of `drains` in `baton status`. */
export const drainStatusJson = z.object({
  id: batchId,
  kind,
  machines,
  state: z.enum([...drainStates, 'unknown']),
  safeToReboot: z.boolean(),
  by: text,
  reason: text,
  atMs: ms,
  /** Null once the list has ended. */
  progress: z.object({ moved: count, total: count, wave: count, waves: count }).nullable(),
  obstacles,
});
