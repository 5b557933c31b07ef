import { z } from 'zod';
import { watermark } from '../../../core/safety/watermark.ts';
import { text, validator } from '../../io/json-fields.ts';

export const exportKeyJson = z.object({ validator, file: text, watermark });
