import * as z from 'zod';
import { nodeId, validatorId as validator } from '../../core/safety/ids.ts';
import { watermark } from '../../core/safety/watermark.ts';

const text = z.string();

export const jsonOfUpkeep = {
  /** `register` is the command that a person runs on a machine that AWS does not know yet. */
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
