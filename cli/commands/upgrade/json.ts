import { z } from 'zod';
import { text, validator } from '../../io/json-fields.ts';

export const upgradeJson = z.object({
  build: text,
  canary: z.boolean(),
  validators: z.array(z.object({ validator, upgraded: z.array(text), movedTo: text.nullable() })),
});
