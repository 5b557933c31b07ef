import { z } from 'zod';
import { nodeId } from '../../../core/safety/ids.ts';
import { validator } from '../../io/json-fields.ts';

export const readmitJson = z.object({ validator, node: nodeId, readmitted: z.boolean() });
