import { BatonError } from '../errors.ts';
import { truncate, maxShownLength } from '../parse.ts';
import { isRecord, type ChainTable } from './chain-rules.ts';

/** Normalizes a hand-written validator entry before the schema validates it. */

/** Control and format characters, and every space except U+0020. */
const invisible = /(?! )[\p{C}\p{Z}]/u;
/** No valid field is nested deeper. The schema rejects anything that is. */
const maxDepth = 6;

/**
 * A pasted name can contain invisible characters, and would then silently match nothing.
 * @throws BatonError ConfigInvalid.
 */
export const requireVisible = (text: string, field: string): void => {
  const match = invisible.exec(text) ?? /^ | $/.exec(text);
  if (!match) return;
  const code = Number(match[0].codePointAt(0)).toString(16).toUpperCase().padStart(4, '0');
  const name = code === '00A0' ? 'a no-break space' : 'an invisible character';
  const fieldName = truncate(field, maxShownLength);
  throw new BatonError(
    'ConfigInvalid',
    `${fieldName} holds ${name} (U+${code}) at position ${match.index + 1}`,
    { field: fieldName, fix: 'Delete the value and type it again.' },
  );
};

/**
 * Treats an empty section as absent, such as `timing:` with every line commented out.
 * @throws BatonError ConfigInvalid for an invisible character.
 */
const removeEmptySections = (value: unknown, path: readonly (string | number)[]): unknown => {
  if (path.length > maxDepth) return value;
  // Assumptions are free text and are never compared with anything.
  if (typeof value === 'string' && !path.includes('assumptions')) {
    requireVisible(value, path.join('.'));
  }
  if (Array.isArray(value))
    return value.map((item, index) => removeEmptySections(item, [...path, index]));
  if (!isRecord(value)) return value;
  const fields = Object.entries(value).filter(
    ([name, item]) => item !== null || !optionalSections.includes(name),
  );
  return Object.fromEntries(
    fields.map(([name, item]) => [name, removeEmptySections(item, [...path, name])]),
  );
};

/**
 * Only whole sections may be empty. An empty `quorum:` or `evidence:` is rejected, because its
 * default may allow more than was intended.
 */
const optionalSections: readonly string[] = [
  'policy',
  'timing',
  'verdict',
  'assumptions',
  'drill',
  'power',
  'approvers',
];

/**
 * A value with an unexpected shape is left for the schema to reject.
 * @throws BatonError ConfigInvalid.
 */
export const normalizeValidator = (
  validator: unknown,
  index: number,
  chains: ChainTable,
): unknown => {
  const value = removeEmptySections(validator, ['validators', index]);
  if (!isRecord(value) || !isRecord(value['chain'])) return value;
  const { chain } = value;
  const rules = Object.values(chains).find(({ kind }) => kind === chain['kind']);
  const pasted = Object.entries(rules?.pasted ?? {}).map(
    ([field, normalize]) => [field, normalize(chain[field])] as const,
  );
  return { ...value, chain: { ...chain, ...Object.fromEntries(pasted) } };
};
