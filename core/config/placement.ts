import * as z from 'zod';
import { BatonError } from '../errors.ts';
import { maxShownLength, truncate } from '../parse.ts';

/** A node's `priority`, `labels` and `capacity` in `validators.yaml`. None has a stored default. */

const maxLabels = 20;

const labelKey = z
  .string()
  .regex(
    /^[a-z](?:[a-z0-9._/-]{0,61}[a-z0-9])?$/,
    'expected a label name of 1–63 of a–z, 0–9 and . _ / -, starting with a letter',
  );
const labelValue = z
  .string()
  .regex(
    /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/,
    'expected 1–63 of A–Z, a–z, 0–9 and . _ -, starting and ending with a letter or digit',
  );

export const priority = z.number().int().min(0).max(1_000);
export const capacity = z.number().int().min(1).max(1_000);
export const labels = z
  .record(labelKey, labelValue)
  .refine(
    (value) => Object.keys(value).length <= maxLabels,
    `expected at most ${maxLabels} labels`,
  );

export const label = z.strictObject({ key: labelKey, value: labelValue });
export type Label = z.infer<typeof label>;

export const formatLabel = ({ key, value }: Label): string => `${key}=${value}`;

export const listLabels = (node: {
  readonly labels?: Readonly<Record<string, string>> | undefined;
}): Label[] => Object.entries(node.labels ?? {}).map(([key, value]) => ({ key, value }));

/**
 * Parses the value of `--label`.
 * @throws BatonError InputInvalid.
 */
export const parseLabel = (text: string): Label => {
  const [key, ...rest] = text.split('=');
  const parsed = label.safeParse({ key, value: rest.join('=') });
  if (parsed.success) return parsed.data;
  const shown = JSON.stringify(truncate(text, maxShownLength));
  const isPair = rest.length === 1;
  const expected = isPair ? parsed.error.issues[0]?.message : 'expected one KEY=VALUE';
  throw new BatonError('InputInvalid', `--label is ${shown}: ${expected}`, {
    field: '--label',
    fix: 'Write it like --label site=fra. Repeat the option for several labels.',
  });
};
