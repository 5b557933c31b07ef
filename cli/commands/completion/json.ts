import { z } from 'zod';
import { text } from '../../io/json-fields.ts';

export const completionJson = z.object({ shell: z.enum(['bash', 'zsh', 'fish']), script: text });
