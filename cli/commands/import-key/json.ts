import { z } from 'zod';
import { validator } from '../../io/json-fields.ts';

export const importKeyJson = z.object({ validator, sealed: z.literal(true) });
