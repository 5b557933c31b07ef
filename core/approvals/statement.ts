/**
 * What a person states, in their own words: when it says something, and when it says only what we
 * printed ourselves.
 */

/** Fewer letters say nothing that could be looked into afterwards. */
export const shortestStatement = 10;
export const longestStatement = 1_000;
/** Beside the name of the node. */
const shortestDeed = 3;

/** What a person adds who has been told that no vantage can confirm the statement. */
export const unseenWords = 'chain not seen';

/**
 * All that Baton has ever printed where a person's own words belong. Compared by letters and digits
 * alone.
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

/** Letters and digits, whatever quotes, dots, spaces, case or width they were typed with. */
const lettersOf = (text: string): string =>
  text
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]/gu, '');

const known: readonly string[] = placeholders.map(lettersOf);

const escaped = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** The name as a word of its own: `hub-1` does not stand in `hub-10`, nor `amber` in `amber-2`. */
const asWord = (name: string): RegExp =>
  new RegExp(`(?<![\\p{L}\\p{N}]-?)${escaped(name)}(?!-?[\\p{L}\\p{N}])`, 'giu');

export const names = (text: string, name: string): boolean =>
  asWord(name).test(text.normalize('NFKC'));

const without = (text: string, those: readonly string[]): string =>
  those.reduce((left, name) => left.replaceAll(asWord(name), ''), text.normalize('NFKC'));

/** True when it is nothing but an example of ours, also with the names of `those` put into it. */
export const isPlaceholder = (text: string, those: readonly string[]): boolean =>
  [text, without(text, [...those, unseenWords])].some((one) => known.includes(lettersOf(one)));

/** Whether two people typed the same. */
export const sameWords = (one: string, other: string): boolean =>
  lettersOf(one) === lettersOf(other);

/**
 * Why this says nothing of what was done to the node, or null.
 * @param node its name and its id: one of them must stand in the statement. Empty when nobody knows
 * them.
 */
export const wrongStatement = (statement: string, node: readonly string[]): string | null => {
  if (isPlaceholder(statement, node)) {
    return 'the statement is only the example that Baton shows: say in your own words what you did';
  }
  const [count, said] = [statement, without(statement, [...node, unseenWords])].map(
    (text) => [...lettersOf(text)].length,
  ) as [number, number];
  if (count < shortestStatement) {
    return `the statement has ${count} letters, at least ${shortestStatement} are needed: say what you did`;
  }
  if (said < shortestDeed) {
    return 'the statement names the node and does not say what you did to it';
  }
  if (node.length > 0 && !node.some((name) => names(statement, name))) {
    return `the statement does not name the node that it is about, ${node.join(' or ')}`;
  }
  return null;
};

/** The statement with the name that was typed beside it, where it does not stand in it already. */
export const withNode = (statement: string, typed: string): string =>
  names(statement, typed) ? statement : `${typed}: ${statement}`;

/** True when the person says to know that nobody could confirm it. */
export const saysUnseen = (statement: string): boolean =>
  lettersOf(statement).includes(lettersOf(unseenWords));
