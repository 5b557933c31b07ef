/**
 * HTML templates that escape every value. There is no other way to build `Html`, so a user-supplied
 * name or reason can never become markup.
 */

class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Finished HTML. Only `html` and `constant` create it. */
export type Html = Markup;
export type Value = Html | string | number | null | undefined | false | readonly Value[];

const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/**
 * Escapes text, and replaces control, invisible and direction-changing characters with a visible
 * mark.
 */
const escapeText = (text: string): string =>
  text
    .replaceAll(/[\p{Cc}\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/gu, (char) =>
      char === '\n' || char === '\t' ? char : '\ufffd',
    )
    .replaceAll(/[&<>"']/g, (char) => entities[char] ?? '');

const renderValue = (value: Value): string => {
  if (value === null || value === undefined || value === false) return '';
  if (value instanceof Markup) return value.text;
  if (typeof value === 'string' || typeof value === 'number') return escapeText(String(value));
  return value.map(renderValue).join('');
};

const templateCache = new WeakMap<TemplateStringsArray, readonly string[]>();

/** Removes the source code's indentation, which would only make pages larger. */
const stripIndentation = (template: TemplateStringsArray): readonly string[] => {
  const parts =
    templateCache.get(template) ?? template.map((part) => part.replaceAll(/\s*\n\s*/g, '\n'));
  templateCache.set(template, parts);
  return parts;
};

/**
 * A template whose values are text, numbers, other HTML, lists of these, or nothing (null,
 * undefined, false).
 * @throws Error if a value is used as an unquoted attribute.
 */
export const html = (template: TemplateStringsArray, ...values: readonly Value[]): Html => {
  const parts = stripIndentation(template);
  let text = parts[0] ?? '';
  for (const [index, value] of values.entries()) {
    if (text.endsWith('=')) throw new Error('an attribute needs quotes around its value');
    text += renderValue(value) + (parts[index + 1] ?? '');
  }
  return new Markup(text);
};

/** Trusted text from this codebase, such as the style sheet. It accepts no values. */
export const constant = (parts: TemplateStringsArray): Html => new Markup(parts.join(''));

export const toHtmlString = (markup: Html): string => markup.text;
