/** The syntax of systemd's unit files. */

/** The values of each setting in these sections. An empty assignment discards those before it. */
export const parseUnitSettings = (
  texts: readonly string[],
  sections: readonly string[],
): Map<string, string[]> => {
  const settings = new Map<string, string[]>();
  for (const text of texts) {
    const lines = `${text}\n`
      .replaceAll('\r\n', '\n')
      .replaceAll(/^[ \t]*[#;].*\n/gm, '')
      .replaceAll('\\\n', ' ')
      .split('\n')
      .map((line) => line.trim());
    let section = '';
    for (const line of lines) {
      if (line.startsWith('[')) section = line.slice(1, -1);
      const [, name, value = ''] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
      if (!sections.includes(section) || name === undefined) continue;
      settings.set(name, value === '' ? [] : [...(settings.get(name) ?? []), value]);
    }
  }
  return settings;
};

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', s: ' ' };

const unescape = (text: string): string =>
  text.replaceAll(/\\(x[0-9a-f]{2}|[nts\\"'; ])/g, (_, code: string) =>
    code.length > 1 ? String.fromCharCode(Number(`0${code}`)) : (escapes[code] ?? code),
  );

const wordPart = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\x..|\\.|[^\s"'\\]/gs;
const word = new RegExp(`(?:${wordPart.source})+`, 'gs');

/** Splits a value by systemd's rules for quotes and escapes. */
export const splitWords = (value: string): string[] =>
  (value.match(word) ?? []).map((text) =>
    text.replaceAll(wordPart, (part) => unescape(/^["']/.test(part) ? part.slice(1, -1) : part)),
  );
