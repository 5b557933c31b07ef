import { isScalar, parseDocument, visit, type Document, isAlias, isCollection, isPair } from 'yaml';
import { BatonError } from '../../core/errors.ts';
import { readTextFile } from '../../adapters/os/text-file.ts';

/** The text of validators.yaml: hostile until it is read. */

/** Room for 100,000 keys of Ethereum. */
const maxFileBytes = 16_000_000;
/**
 * Comparisons of keys within one map, over the whole file: each key is compared with those before
 * it.
 */
const maxCompared = 1_000_000;
/** Values in the file once every alias is written out. */
const maxValues = 1_000_000;
const longestReason = 300;

/** @throws BatonError ConfigInvalid when the file cannot be read. */
export const readText = async (file: string): Promise<string> =>
  readTextFile(file, {
    field: 'FILE',
    maxBytes: 2 * maxFileBytes,
    code: 'ConfigInvalid',
    fix: 'Give the path of validators.yaml, or write one: baton init',
  });

/** Fields that hold text, also where it looks like a number: `system: 1`, `name: 007`. */
const textFields: readonly unknown[] = [
  'id',
  'name',
  'holder',
  'chainId',
  'system',
  'parameter',
  'account',
];
/** YAML reads a key or a hash without quotes as a number, and loses its digits. */
const longHex = /^0x[0-9a-f]{32,}$/i;

/** How many values a node stands for. An alias inside its own anchor stands for endlessly many. */
const sizeOf = (node: unknown, anchors: Map<string, number>): number => {
  if (isAlias(node)) return anchors.get(node.source) ?? 1;
  if (isPair(node)) return sizeOf(node.value, anchors);
  if (!isCollection(node)) return 1;
  if (node.anchor !== undefined) anchors.set(node.anchor, Infinity);
  let size = 1;
  for (const item of node.items) size += sizeOf(item, anchors);
  if (node.anchor !== undefined) anchors.set(node.anchor, size);
  return size;
};

/**
 * A few hundred characters of nested keys, or a map of very many keys, would take the library
 * minutes.
 */
const read = (text: string): Document => {
  let compared = 0;
  const uniqueKeys = (a: unknown, b: unknown): boolean => {
    if ((compared += 1) > maxCompared) throw new Error('a map has too many keys');
    return a === b || (isScalar(a) && isScalar(b) && a.value === b.value);
  };
  const document = parseDocument(text, { uniqueKeys, merge: true });
  const [error] = document.errors;
  if (error) throw error;
  visit(document, {
    Pair: (_, { key }) => {
      if (!isScalar(key)) throw new Error('a key is not plain text');
    },
    Scalar: (_, scalar, path) => {
      if (typeof scalar.value !== 'number') return;
      const pair = path.at(-1);
      const isText = isPair(pair) && isScalar(pair.key) && textFields.includes(pair.key.value);
      if (isText || longHex.test(scalar.source ?? '')) scalar.value = scalar.source;
    },
  });
  if (sizeOf(document.contents, new Map()) > maxValues) {
    throw new Error(`with its aliases written out it has more than ${maxValues} values`);
  }
  return document;
};

const bounded = <T>(text: string, file: string, use: (document: Document) => T): T => {
  if (text.length > maxFileBytes) {
    throw new BatonError(
      'ConfigInvalid',
      `${file} has ${text.length} characters, at most ${maxFileBytes} are read`,
      { fix: 'Split the file.' },
    );
  }
  try {
    return use(read(text));
  } catch (cause) {
    const reason = ((cause as Error).message.split('\n')[0] ?? '').slice(0, longestReason);
    throw new BatonError('ConfigInvalid', `${file} is not YAML: ${reason}`, {
      cause,
      fix: 'Correct that line and run it again.',
    });
  }
};

/**
 * What the text of a YAML file holds.
 * @throws BatonError ConfigInvalid when it is no YAML, or too much of it.
 */
export const valueOf = (text: string, file: string): unknown =>
  bounded(text, file, (document): unknown => document.toJS({ maxAliasCount: -1 }));

/**
 * The same with its comments, to be changed and written again.
 * @throws BatonError ConfigInvalid.
 */
export const documentOf = (text: string, file: string): Document =>
  bounded(text, file, (document) => document);
