import { z } from 'zod';
import { text, validator } from '../../io/json-fields.ts';

export const monitoredChangeKinds = [
  'add',
  'change',
  'unchanged',
  'kept',
  'protect',
  'prepare',
  'unprepare',
] as const;

export const fieldChange = z.object({
  op: z.enum(['+', '~', '-']),
  path: text,
  before: text.nullable(),
  after: text.nullable(),
});

export const monitoredChange = z.object({
  validator,
  kind: z.enum(monitoredChangeKinds),
  /** Set if it has nodes once the file is applied, but is not enrolled. */
  prepared: z.literal(true).optional(),
});
