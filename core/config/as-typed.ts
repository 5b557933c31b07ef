import { BatonError } from '../errors.ts';
import { bounded, longestShown } from '../parse.ts';
import { isRecord, type ChainTable } from './chain-rules.ts';

/** A validator as people type and paste it, before the schema judges it. */

/** Control and format characters, and every space but the plain one. */
const invisible = /(?! )[\p{C}\p{Z}]/u;
/** No field lies deeper; the schema refuses what does. */
const deepest = 6;

/**
 * A pasted name can hold characters that nobody sees. It would then match nothing.
 * @throws BatonError ConfigInvalid.
 */
export const requireVisible = (text: string, field: string): void => {
  const found = invisible.exec(text) ?? /^ | $/.exec(text);
  if (!found) return;
  const code = Number(found[0].codePointAt(0)).toString(16).toUpperCase().padStart(4, '0');
  const name = code === '00A0' ? 'a no-break space' : 'an invisible character';
  const shown = bounded(field, longestShown);
  throw new BatonError(
    'ConfigInvalid',
    `${shown} holds ${name} (U+${code}) at position ${found.index + 1}`,
    { field: shown, fix: 'Delete the value and type it again.' },
  );
};

/**
 * The value without its empty fields: `timing:` with every line commented out counts as absent.
 * @throws BatonError ConfigInvalid for an invisible character.
 */
const cleaned = (value: unknown, path: readonly (string | number)[]): unknown => {
  if (path.length > deepest) return value;
  // Assumptions are prose, which nothing is compared with.
  if (typeof value === 'string' && !path.includes('assumptions')) {
    requireVisible(value, path.join('.'));
  }
  if (Array.isArray(value)) return value.map((item, index) => cleaned(item, [...path, index]));
  if (!isRecord(value)) return value;
  const fields = Object.entries(value).filter(
    ([name, item]) => item !== null || !mayBeEmpty.includes(name),
  );
  return Object.fromEntries(fields.map(([name, item]) => [name, cleaned(item, [...path, name])]));
};

/**
 * Sections only. An empty `quorum:` or `evidence:` is refused, because its default may allow more
 * than was meant.
 */
const mayBeEmpty: readonly string[] = [
  'policy',
  'timing',
  'verdict',
  'assumptions',
  'drill',
  'power',
  'approvers',
];

/** @throws BatonError ConfigInvalid. What has another shape is left for the schema to refuse. */
export const asTyped = (one: unknown, index: number, chains: ChainTable): unknown => {
  const value = cleaned(one, ['validators', index]);
  if (!isRecord(value) || !isRecord(value['chain'])) return value;
  const { chain } = value;
  const rules = Object.values(chains).find(({ kind }) => kind === chain['kind']);
  const pasted = Object.entries(rules?.pasted ?? {}).map(
    ([field, read]) => [field, read(chain[field])] as const,
  );
  return { ...value, chain: { ...chain, ...Object.fromEntries(pasted) } };
};
