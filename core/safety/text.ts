/**
 * Text from nodes, vantages and people stays text. A person attests on what they read, so nobody
 * may forge or hide a line. Schemas clean such values as they are read; refusing them would let one
 * node block a failover.
 */

/**
 * Controls but tab and line feed, and marks that hide text or turn its direction. Joiners stay:
 * scripts and emoji need them.
 */
const unsafe = /(?![\t\n\u200C]|\u200D)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** For a whole message, whose lines are Baton's own. */
export const printable = (text: string): string => text.replaceAll(unsafe, ' ');

/**
 * For one value. A long run of spaces could push text onto the next row. The result is never
 * longer.
 */
export const oneLine = (text: string): string => printable(text).replaceAll(/\s{4,}|[\t\n]/g, ' ');

const escapeOf = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** The same JSON value, with nothing in it that a terminal obeys. */
export const printableJson = (value: unknown): string =>
  JSON.stringify(value).replaceAll(unsafe, (found) => found.split('').map(escapeOf).join(''));
