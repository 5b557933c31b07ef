import * as z from 'zod';

/** neard's config.json, which may have comments, and numbers that JavaScript would round. */

const stringOrComment = /"(?:[^"\\]|\\.)*"?|(?:\/\/|#)[^\n]*|\/\*[^]*?(?:\*\/|$)/g;

/** Every other character keeps its place. */
const withoutComments = (text: string): string =>
  text.replace(stringOrComment, (found) =>
    found.startsWith('"') ? found : ' '.repeat(found.length),
  );

export const settingsIn = (text: string): Record<string, unknown> =>
  z.record(z.string(), z.unknown()).parse(JSON.parse(withoutComments(text)));

/** The operator's text, with this one value changed. */
export const withShutdownAt = (text: string, height: number | null): string => {
  const bare = withoutComments(text);
  const value = /"expected_shutdown"\s*:\s*(null|\d+)/d.exec(bare)?.indices?.[1];
  const first = bare.indexOf('{') + 1;
  const changed = value
    ? `${text.slice(0, value[0])}${height}${text.slice(value[1])}`
    : `${text.slice(0, first)}\n  "expected_shutdown": ${height},${text.slice(first)}`;
  if (settingsIn(changed)['expected_shutdown'] !== height) {
    throw new Error('expected_shutdown in config.json is neither a height nor null');
  }
  return changed;
};
