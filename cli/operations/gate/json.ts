import { z } from 'zod';
import { nodeId } from '../../../core/safety/ids.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { text, validator } from '../../io/json-fields.ts';

/** What `gate --json` prints, by subcommand. */

const shown = z.object({
  validator,
  phase: z.enum(['open', 'closed']),
  /** The highest duty that may have been signed. */
  watermark,
  /** The node that claimed that duty; null while it is still the starting watermark. */
  signer: nodeId.nullable(),
  /** The number of successful writes to the arbiter. */
  writes: z.number().int(),
  nodes: z.array(
    z.object({
      id: nodeId,
      name: text,
      member: z.boolean(),
      /** False for a member that is missing from the validator's nodes. */
      listed: z.boolean(),
      guard: z.enum(['alive', 'silent', 'never reported', 'unknown']),
      /** From the guard's latest report; null if the guard is silent or has never reported. */
      signing: z.boolean().nullable(),
      synced: z.boolean().nullable(),
      distress: text.nullable(),
    }),
  ),
});

export const gateJson = z.union([
  shown,
  z.object({ validator, node: nodeId, member: z.boolean() }),
  z.object({ validator, closed: z.boolean(), watermark: watermark.nullable() }),
]);
