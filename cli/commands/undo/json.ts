import { z } from 'zod';
import { validator } from '../../io/json-fields.ts';

export const undoJson = z.object({ validator, undone: z.enum(['apply', 'retire']) });
