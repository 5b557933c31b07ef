import { z } from 'zod';
import { validator } from '../../io/json-fields.ts';

export const retireJson = z.object({ validator, retired: z.literal(true) });
