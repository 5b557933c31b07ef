import { pluralize } from '../format.ts';

/**
 * Validates a statement in free text, as scripts and enrolments give it: it must not just repeat an
 * example that Baton printed. attestation.ts has the statements that an operator chooses from.
 */

/** A shorter statement would be useless in a later review. */
export const minStatementLength = 10;
export const maxStatementLength = 1_000;
/** Not counting the node's name. */
const minActionLength = 3;

/** What an operator must add after being warned that no vantage can confirm the statement. */
export const chainNotSeenPhrase = 'chain not seen';

/**
 * Every example that any version of Baton has printed in place of a statement. Compared by letters
 * and digits only.
 */
const placeholders = [
  '',
  'text',
  'statement',
  'your statement',
  'your words',
  'in your words',
  'what you did',
  'what you did, in your words',
  'what I did',
  'what did you do',
  'what I did so that the node cannot sign',
  'what you did so that the node cannot sign',
  'state what you did so that it cannot',
  'power cut, disk out',
  'power cut, disk out, ticket of the provider',
  'not stated yet',
  'I removed the key from … and no other copy of it can sign',
  'I removed the key from … no other copy can sign',
  'your statement that no other copy of the key can sign',
  'what you found',
  'what you found, and why it is safe now',
  'what you found, for the record',
];

/** Keeps only letters and digits, ignoring punctuation, spaces, case and character width. */
const normalizeLetters = (text: string): string =>
  text
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]/gu, '');

const normalizedPlaceholders: readonly string[] = placeholders.map(normalizeLetters);

const escapeRegExp = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');

/**
 * Matches the name as a whole word: `hub-1` does not match in `hub-10`, nor `amber` in `amber-2`.
 */
const wholeWordPattern = (name: string): RegExp =>
  new RegExp(`(?<![\\p{L}\\p{N}]-?)${escapeRegExp(name)}(?!-?[\\p{L}\\p{N}])`, 'giu');

export const mentionsName = (text: string, name: string): boolean =>
  wholeWordPattern(name).test(text.normalize('NFKC'));

const removeWords = (text: string, words: readonly string[]): string =>
  words.reduce(
    (remaining, name) => remaining.replaceAll(wholeWordPattern(name), ''),
    text.normalize('NFKC'),
  );

/** True if the text is only one of Baton's examples, even with these `words` inserted. */
export const isPlaceholder = (text: string, words: readonly string[]): boolean =>
  [text, removeWords(text, [...words, chainNotSeenPhrase])].some((variant) =>
    normalizedPlaceholders.includes(normalizeLetters(variant)),
  );

/**
 * Returns why the statement does not describe what was done to the node, or null.
 * @param nodeNames the node's name and id, one of which the statement must contain. Empty if they
 * are unknown.
 */
export const checkStatement = (statement: string, nodeNames: readonly string[]): string | null => {
  if (isPlaceholder(statement, nodeNames)) {
    return 'the statement is only the example that Baton shows: describe in your own words what you did';
  }
  const [count, actionLength] = [
    statement,
    removeWords(statement, [...nodeNames, chainNotSeenPhrase]),
  ].map((text) => [...normalizeLetters(text)].length) as [number, number];
  if (count < minStatementLength) {
    return `the statement has ${pluralize(count, 'letter')}, at least ${minStatementLength} are needed: describe what you did`;
  }
  if (actionLength < minActionLength) {
    return 'the statement names the node, but does not describe what you did to it';
  }
  if (nodeNames.length > 0 && !nodeNames.some((name) => mentionsName(statement, name))) {
    return `the statement does not name the node that it is about, ${nodeNames.join(' or ')}`;
  }
  return null;
};

/**
 * Prefixes the statement with the separately typed node name, unless it already mentions that name.
 */
export const prefixNodeName = (statement: string, typedName: string): string =>
  mentionsName(statement, typedName) ? statement : `${typedName}: ${statement}`;

/** True if the operator acknowledges that no vantage could confirm the statement. */
export const acknowledgesChainNotSeen = (statement: string): boolean =>
  normalizeLetters(statement).includes(normalizeLetters(chainNotSeenPhrase));
