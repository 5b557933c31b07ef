import { z } from 'zod';
import { batchId, executionName } from '../../../core/safety/ids.ts';
import { text, validator } from '../../io/json-fields.ts';
import { kind } from '../../operations/drain/json.ts';

export const cancelListJson = z.object({
  id: batchId,
  kind,
  cancelled: z.boolean(),
  by: text,
  /** The validators whose moves had begun. */
  underWay: z.array(validator),
});

/** The second form is for a drain or a return. */
export const cancelJson = z.union([
  z.object({ validator, execution: executionName, cancelled: z.boolean(), by: text }),
  cancelListJson,
]);
