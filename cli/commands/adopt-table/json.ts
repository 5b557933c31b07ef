import { z } from 'zod';
import { validatorId } from '../../../core/safety/ids.ts';

/** What `baton adopt-table --json` prints. */

export const adoptJson = z.object({
  /** The id that DynamoDB gives the table. */
  table: z.string(),
  restored: z.boolean(),
  adopted: z.boolean(),
  validators: z.array(
    z.object({
      validator: validatorId,
      nodes: z.array(
        z.object({
          name: z.string(),
          place: z.enum(['here', 'elsewhere', 'unknown']),
          without: z.boolean(),
        }),
      ),
      next: z.string().nullable(),
    }),
  ),
});
