import { isScalar, parseDocument, visit, type Document, isAlias, isCollection, isPair } from 'yaml';
import { BatonError } from '../../core/errors.ts';
import { readTextFile } from '../../adapters/os/text-file.ts';

/** Reads validators.yaml, which is untrusted input. */

/** Room for 100,000 Ethereum keys. */
const maxFileBytes = 16_000_000;
/**
 * The limit on key comparisons in the whole file. Each key of a map is compared with those before
 * it.
 */
const maxCompared = 1_000_000;
/** The limit on values in the file, with every alias expanded. */
const maxValues = 1_000_000;
const maxReasonLength = 300;

/** @throws BatonError ConfigInvalid when the file cannot be read. */
export const readValidatorsText = async (file: string): Promise<string> =>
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
/** YAML reads an unquoted key or hash as a number, and loses its digits. */
const longHex = /^0x[0-9a-f]{32,}$/i;

/**
 * The number of values that a node expands to. An alias inside its own anchor expands infinitely.
 */
const countValues = (node: unknown, anchors: Map<string, number>): number => {
  if (isAlias(node)) return anchors.get(node.source) ?? 1;
  if (isPair(node)) return countValues(node.value, anchors);
  if (!isCollection(node)) return 1;
  if (node.anchor !== undefined) anchors.set(node.anchor, Infinity);
  let size = 1;
  for (const item of node.items) size += countValues(item, anchors);
  if (node.anchor !== undefined) anchors.set(node.anchor, size);
  return size;
};

/**
 * Without these limits, a few hundred characters of nested keys or a very large map would take the
 * library minutes.
 */
const parseWithLimits = (text: string): Document => {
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
  if (countValues(document.contents, new Map()) > maxValues) {
    throw new Error(`with its aliases written out it has more than ${maxValues} values`);
  }
  return document;
};

const withDocument = <T>(text: string, file: string, use: (document: Document) => T): T => {
  if (text.length > maxFileBytes) {
    throw new BatonError(
      'ConfigInvalid',
      `${file} has ${text.length} characters, at most ${maxFileBytes} are read`,
      { fix: 'Split the file.' },
    );
  }
  try {
    return use(parseWithLimits(text));
  } catch (cause) {
    const reason = ((cause as Error).message.split('\n')[0] ?? '').slice(0, maxReasonLength);
    throw new BatonError('ConfigInvalid', `${file} is not YAML: ${reason}`, {
      cause,
      fix: 'Correct that line and run it again.',
    });
  }
};

/** @throws BatonError ConfigInvalid if the text is not YAML, or exceeds a limit. */
export const parseYaml = (text: string, file: string): unknown =>
  withDocument(text, file, (document): unknown => document.toJS({ maxAliasCount: -1 }));

/**
 * Keeps the comments, so that the file can be edited and written back.
 * @throws BatonError ConfigInvalid.
 */
export const parseYamlDocument = (text: string, file: string): Document =>
  withDocument(text, file, (document) => document);

/**
 * The position of a validator in a valid file, or -1. The parsed file lists those without nodes
 * separately, so its positions differ.
 */
export const findEntryIndex = (text: string, file: string, validator: string): number =>
  (parseYaml(text, file) as { validators: { id: string }[] }).validators.findIndex(
    ({ id }) => id === validator,
  );
