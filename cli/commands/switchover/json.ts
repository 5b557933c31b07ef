import { z } from 'zod';
import { moveListJson } from '../../operations/drain/json.ts';
import { moveJson } from '../../operations/move/json.ts';

/** The second form is for --preferred. */
export const switchoverJson = z.union([moveJson, moveListJson]);
