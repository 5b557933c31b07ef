import * as z from 'zod';

/**
 * Edits neard's config.json as text, because it may have comments, and numbers that JavaScript
 * would round.
 */

const stringOrComment = /"(?:[^"\\]|\\.)*"?|(?:\/\/|#)[^\n]*|\/\*[^]*?(?:\*\/|$)/g;

/** Replaces comments with spaces, so that all offsets stay the same. */
const withoutComments = (text: string): string =>
  text.replace(stringOrComment, (match) =>
    match.startsWith('"') ? match : ' '.repeat(match.length),
  );

export const parseSettings = (text: string): Record<string, unknown> =>
  z.record(z.string(), z.unknown()).parse(JSON.parse(withoutComments(text)));

/** Returns the operator's text with only `expected_shutdown` changed. */
export const withShutdownAt = (text: string, height: number | null): string => {
  const stripped = withoutComments(text);
  const value = /"expected_shutdown"\s*:\s*(null|\d+)/d.exec(stripped)?.indices?.[1];
  const bodyStart = stripped.indexOf('{') + 1;
  const changed = value
    ? `${text.slice(0, value[0])}${height}${text.slice(value[1])}`
    : `${text.slice(0, bodyStart)}\n  "expected_shutdown": ${height},${text.slice(bodyStart)}`;
  if (parseSettings(changed)['expected_shutdown'] !== height) {
    throw new Error('expected_shutdown in config.json is neither a height nor null');
  }
  return changed;
};
