import { z } from 'zod';
import { text } from '../../io/json-fields.ts';

export const ejectJson = z.object({ folder: text, version: text });
