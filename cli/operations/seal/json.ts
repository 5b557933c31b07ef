import { z } from 'zod';
import { watermark } from '../../../core/safety/watermark.ts';
import { text, validator } from '../../io/json-fields.ts';

export const sealJson = z.object({
  validator,
  sealed: z.literal(true),
  staged: z.boolean(),
  recovery: text.nullable(),
  publicKey: text.nullable(),
  watermark: watermark.nullable(),
});
