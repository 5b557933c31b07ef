import { z } from 'zod';
import { readTextFile } from '../../../adapters/os/text-file.ts';
import { placeInJson, readJson } from '../../../core/config/json-text.ts';
import { parseFields } from '../../../core/config/parse-fields.ts';
import { describeAnswers, type DescribeAnswers } from './describe.ts';

/** The steps that need the operator's consent. */
const consents = ['single-operator', 'stop', 'statement-alone', 'moves', 'remove-key'] as const;
export type Consent = (typeof consents)[number];

const protectAnswers = describeAnswers.extend({
  /** Where the key was, and why no other copy of it can sign. */
  statement: z.string().optional(),
  confirm: z.array(z.enum(consents)).optional(),
});
export type ProtectAnswers = z.output<typeof protectAnswers> & DescribeAnswers;

/** @throws BatonError InputInvalid, with the line and column. */
export const readAnswers = (file: string): ProtectAnswers => {
  const field = '--answers';
  const fix = 'Give a JSON file: docs/reference/init.md#answers-for-baton-protect';
  const text = readTextFile(file, { field, fix, maxBytes: 1_000_000 });
  const source = { file, text, code: 'InputInvalid', field } as const;
  const answers = readJson(source, (value) =>
    parseFields(protectAnswers, value, { what: file, code: 'InputInvalid' }),
  );
  return { ...answers, placeError: (error) => placeInJson(source, error) };
};
