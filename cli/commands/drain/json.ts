import { z } from 'zod';
import { batchId } from '../../../core/safety/ids.ts';
import { validator } from '../../io/json-fields.ts';
import { moveListJson, machines } from '../../operations/drain/json.ts';

export const undoDrainJson = z.object({
  undone: machines,
  /** The drains that were still running. */
  cancelled: z.array(batchId),
  /** The validators that prefer one of the machines, and sign elsewhere. */
  away: z.array(validator),
  /** Set if a fenced machine is not known to be a standby again. */
  rejoinPending: z.boolean().optional(),
});

/** The second form is for --undo. */
export const drainJson = z.union([moveListJson, undoDrainJson]);
