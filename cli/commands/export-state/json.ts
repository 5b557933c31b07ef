import { z } from 'zod';
import { watermark } from '../../../core/safety/watermark.ts';
import { text, validator } from '../../io/json-fields.ts';

export const exportStateJson = z.object({ validator, format: text, watermark, state: z.unknown() });
