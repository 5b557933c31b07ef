/**
 * Sanitizes untrusted text from nodes, vantages and operators. Approvers act on what they read, so
 * such text must not be able to forge or hide a line. Schemas clean these values instead of
 * rejecting them, because a rejection would let one node block a failover.
 */

/**
 * Control characters other than tab and line feed, and characters that hide text or change its
 * direction. Joiners are allowed, because some scripts and emoji need them.
 */
const unsafeCharacters = /(?![\t\n\u200C]|\u200D)[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu;

/** Sanitizes a whole message. Line breaks are kept, so they must be Baton's own. */
export const toPrintable = (text: string): string => text.replaceAll(unsafeCharacters, ' ');

/**
 * Sanitizes a single value. Long runs of spaces are collapsed, because they could push text onto
 * the next row. The result is never longer than the input.
 */
export const toOneLine = (text: string): string =>
  toPrintable(text).replaceAll(/\s{4,}|[\t\n]/g, ' ');

const escapeCodeUnit = (unit: string): string =>
  `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Like JSON.stringify, but escapes every character that a terminal would interpret. */
export const toPrintableJson = (value: unknown): string =>
  JSON.stringify(value).replaceAll(unsafeCharacters, (match) =>
    match.split('').map(escapeCodeUnit).join(''),
  );
