import { z } from 'zod';
import { executionName } from '../../../core/safety/ids.ts';
import { text, count, validator, hash } from '../../io/json-fields.ts';

export const bundleJson = z.object({
  validator,
  execution: executionName,
  file: text,
  records: count,
  last: hash,
});
