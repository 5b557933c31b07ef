import {
  Composer,
  CST,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  Lexer,
  Parser,
  visit,
  type Document,
  type YAMLError,
  type YAMLMap,
} from 'yaml';
import { maxValidatorsPerFile } from '../../core/config/config.ts';
import { maxNesting } from '../../core/config/field-error.ts';
import { tooManyValidators } from '../../core/config/validators-file.ts';

/** Turns untrusted text into a YAML document, within limits. No message quotes a value. */

/** Far more than any section has. */
const maxKeysPerMap = 1_500;
/** The limit on values in the file, with every alias expanded. */
const maxValues = 1_000_000;
/** Room for 1,000 validators with 100,000 Ethereum keys. Many more would exhaust a small heap. */
const maxLexemes = 1_500_000;
/** Only these top-level sections list keys: one in validators.yaml, and one in a guard's file. */
const largeSections: readonly unknown[] = ['validators', 'chain'];
const maxElsewhere = { lexemes: 150_000, characters: 1_000_000 };

export class YamlProblem extends Error {
  readonly offset: number;
  readonly fix: string;
  /** False if the text may be valid YAML that only exceeds a limit. */
  readonly isSyntax: boolean;

  constructor(offset: number, message: string, fix: string, isSyntax = true) {
    super(message);
    this.offset = offset;
    this.fix = fix;
    this.isSyntax = isSyntax;
  }
}

const wrongFile = 'Check that this is the right file.';
const checkLayout =
  'Check the indentation here and in the line above, that a space follows each colon, and that text with a colon or # is in quotes.';

/** The library's messages assume that the reader knows YAML's grammar, and some quote the text. */
const syntaxProblems: Partial<Record<YAMLError['code'], readonly [string, string]>> = {
  TAB_AS_INDENT: ['the line is indented with a tab', 'Indent with spaces.'],
  BAD_DQ_ESCAPE: [
    'this backslash does not start a valid escape',
    'Write it twice, or use single quotes.',
  ],
  BAD_SCALAR_START: ['a value starts with a reserved character', 'Put the value in quotes.'],
  MISSING_CHAR: ['a quote, bracket, comma, colon or dash is missing', checkLayout],
};

const explainError = ({ code, pos: [offset] }: YAMLError): YamlProblem => {
  const [message, fix] = syntaxProblems[code] ?? ['this does not fit its section', checkLayout];
  return new YamlProblem(offset, message, fix);
};

/** What a word processor, a web page or a merge leaves behind. It causes confusing errors. */
export const findPasteProblem = (text: string): YamlProblem | undefined => {
  const space = /^(?:[ -]*|[ -]*\w+:)[\u00a0\u2000-\u200b\u202f\u3000]/m.exec(text);
  if (space) {
    const offset = space.index + space[0].length - 1;
    const message = 'this is a no-break space or an invisible character, and YAML needs a space';
    return new YamlProblem(offset, message, 'Replace each one with a space.');
  }
  const dash = /(?<=^ *)[–—•] /m.exec(text);
  if (dash)
    return new YamlProblem(
      dash.index,
      'this character is not a plain hyphen',
      'Start each item with "- ".',
    );
  const fence = text.search(/^```/m);
  if (fence >= 0) {
    return new YamlProblem(fence, 'this is a Markdown code fence', 'Remove the lines with ```.');
  }
  const conflict = text.search(/^<{7} /m);
  if (conflict < 0) return undefined;
  return new YamlProblem(conflict, 'this is an unresolved merge conflict', 'Resolve it.');
};

/** The parser's stack holds the document, its top-level map, and the value that is being read. */
const getSectionKey = ([, root]: readonly CST.Token[]): CST.Token | null | undefined =>
  CST.isCollection(root) ? root.items.at(-1)?.key : undefined;

const countItems = ([, , list]: readonly CST.Token[]): number =>
  CST.isCollection(list) ? list.items.length : 0;

/** The composer reports a malformed key later, with its position. */
const readKey = (key: CST.Token | null | undefined): string | undefined =>
  CST.resolveAsScalar(key, true, () => undefined)?.value;

/** Stops at a limit, before the rest of the file is read or the composer's recursion overflows. */
function* readTokens(text: string): Generator<CST.Token> {
  const parser = new Parser();
  let section: { key?: ReturnType<typeof getSectionKey>; name?: string | undefined } = {};
  let lexemes = 0;
  const left = { ...maxElsewhere };
  for (const lexeme of new Lexer().lex(text)) {
    lexemes += 1;
    if (!largeSections.includes(section.name) && !lexeme.startsWith('#')) {
      left.lexemes -= 1;
      left.characters -= lexeme.length;
    }
    if (lexemes > maxLexemes || left.lexemes < 0 || left.characters < 0) {
      const message = 'this section is far larger than in any file of Baton';
      throw new YamlProblem(section.key?.offset ?? 0, message, wrongFile, false);
    }
    yield* parser.next(lexeme);
    const key = getSectionKey(parser.stack);
    if (key !== section.key) section = { key, name: readKey(key) };
    if (parser.stack.length > maxNesting) {
      const message = `it is nested more than ${maxNesting} levels deep`;
      throw new YamlProblem(parser.offset, message, wrongFile, false);
    }
    // A trailing comment or comma counts as an item here. The schema has the exact limit.
    if (section.name === 'validators' && countItems(parser.stack) > maxValidatorsPerFile + 1) {
      throw new YamlProblem(parser.offset, tooManyValidators.message, tooManyValidators.fix, false);
    }
  }
  yield* parser.end();
}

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

const getOffset = (node: unknown): number => (isNode(node) ? (node.range?.[0] ?? 0) : 0);

/** Replaces the library's check for duplicates, which compares each key with every other. */
const checkKeys = (map: YAMLMap): void => {
  const seen = new Set<unknown>();
  for (const key of map.items.map((pair) => pair.key).filter(isScalar)) {
    if (seen.has(key.value)) {
      const message = 'this field appears twice in its section';
      throw new YamlProblem(getOffset(key), message, 'Remove one of them.');
    }
    if (seen.add(key.value).size > maxKeysPerMap) {
      throw new YamlProblem(getOffset(key), 'a map has too many keys', wrongFile, false);
    }
  }
};

/** Refuses what `toJS` would fail on without a position, and keeps text that looks like a number. */
const checkNodes = (document: Document): void => {
  const anchors = new Set<string>();
  visit(document, (_, node, path) => {
    if (isMap(node)) checkKeys(node);
    if (isAlias(node) && !anchors.has(node.source)) {
      const fix = 'Define it above with &NAME, or put the value in quotes.';
      throw new YamlProblem(getOffset(node), 'this alias has no anchor', fix);
    }
    if (isPair(node) && !isScalar(node.key)) {
      const fix = 'If this is a template such as {{ name }}, write the value itself.';
      throw new YamlProblem(getOffset(node.key), 'a key is not plain text', fix);
    }
    if ((isScalar(node) || isCollection(node)) && node.anchor !== undefined) {
      anchors.add(node.anchor);
    }
    if (!isScalar(node) || typeof node.value !== 'number') return;
    const pair = path.at(-1);
    const isText = isPair(pair) && isScalar(pair.key) && textFields.includes(pair.key.value);
    if (isText || longHex.test(node.source ?? '')) node.value = node.source;
  });
};

/**
 * Without its limits, a few hundred characters of nested keys would take the library minutes.
 * @throws YamlProblem.
 */
export const composeDocument = (text: string): Document => {
  const composer = new Composer({ uniqueKeys: false, merge: true });
  const [document, second] = composer.compose(readTokens(text), true, text.length);
  if (!document) throw new YamlProblem(0, 'it has no document', wrongFile);
  const [error] = document.errors;
  if (error) throw explainError(error);
  if (second) {
    const fix = 'Remove the line "---", and list all validators in one document.';
    throw new YamlProblem(second.range[0], 'it has multiple documents', fix);
  }
  checkNodes(document);
  if (countValues(document.contents, new Map()) > maxValues) {
    const message = `with its aliases written out it has more than ${maxValues} values`;
    throw new YamlProblem(0, message, wrongFile, false);
  }
  return document;
};
