import * as z from 'zod';
import { nodeId } from '../../../core/safety/ids.ts';
import { watermark } from '../../../core/safety/watermark.ts';
import { text, validator } from '../../io/json-fields.ts';

export const upkeepJson = {
  /** `register` is the command to run on a machine that is not yet registered with AWS. */
  node: z.object({
    nodes: z.array(
      z.object({ validator, name: text, id: nodeId.nullable(), register: text.nullable() }),
    ),
  }),
  upgrade: z.object({
    build: text,
    canary: z.boolean(),
    validators: z.array(z.object({ validator, upgraded: z.array(text), movedTo: text.nullable() })),
  }),
  undo: z.object({ validator, undone: z.enum(['apply', 'retire']) }),
  retire: z.object({ validator, retired: z.literal(true) }),
  'export-key': z.object({ validator, file: text, watermark }),
  'import-key': z.object({ validator, sealed: z.literal(true) }),
} as const;
