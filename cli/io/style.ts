import { toOneLine } from '../../core/safety/text.ts';

/** Colours, symbols and the fitting of text. Only this file adds escape codes to a line. */

export interface Style {
  readonly color: boolean;
  readonly unicode: boolean;
}

export const plainStyle: Style = { color: false, unicode: false };

export const detectStyle = (env: Readonly<Record<string, string | undefined>>): Style => ({
  color: !env['NO_COLOR'] && env['TERM'] !== 'dumb',
  unicode: /utf-?8/i.test(env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || ''),
});

const codes = { bold: 1, dim: 2, red: 31, green: 32, yellow: 33, cyan: 36 } as const;
export type Color = keyof typeof codes;

export const paint = (text: string, color: Color | undefined, style: Style): string =>
  style.color && color && text !== '' ? `\u001B[${codes[color]}m${text}\u001B[0m` : text;

const wide =
  /[\p{Emoji_Presentation}\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\u3000-\u303F\uFF01-\uFF60]/u;

const getCellCount = (character: string): number => {
  if (/[\p{Mn}\p{Cf}]/u.test(character)) return 0;
  return wide.test(character) ? 2 : 1;
};

/** The number of terminal cells, which differs from the length in names from a chain. */
export const measure = (text: string): number =>
  /^[ -~]*$/.test(text)
    ? text.length
    : [...text].reduce((sum, character) => sum + getCellCount(character), 0);

/** Sanitizes untrusted text, and shortens it to the width. */
export const clip = (text: string, width: number, { unicode }: Style): string => {
  const line = toOneLine(text);
  if (measure(line) <= width) return line;
  const ellipsis = unicode ? '…' : '...';
  let clipped = '';
  let left = width - ellipsis.length;
  for (const character of line) {
    left -= getCellCount(character);
    if (left < 0) break;
    clipped += character;
  }
  return `${clipped}${ellipsis}`.slice(0, width < ellipsis.length ? Math.max(0, width) : undefined);
};

/** Sanitizes untrusted text, and breaks it between words. */
export const wrap = (text: string, width: number, style: Style): string[] => {
  const lines: string[] = [];
  for (const word of toOneLine(text).split(' ').filter(Boolean)) {
    const last = lines.at(-1);
    if (last !== undefined && measure(last) + 1 + measure(word) <= width) {
      lines[lines.length - 1] = `${last} ${word}`;
    } else {
      lines.push(clip(word, width, style));
    }
  }
  return lines;
};
