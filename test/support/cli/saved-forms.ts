/** The encodings and line endings in which editors, Windows and password managers save a text. */

const crlf = (text: string): string => text.replaceAll('\n', '\r\n');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

export const savedForms = Object.entries<(text: string) => Buffer>({
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`),
  CRLF: (text) => Buffer.from(crlf(`${text}\n`)),
  CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'UTF-16 of PowerShell': (text) => utf16(crlf(`\uFEFF${text}\n`)),
  'UTF-16 without a byte order mark': utf16,
  'UTF-16BE': (text) => utf16(`\uFEFF${text}`).swap16(),
  'UTF-16BE without a byte order mark': (text) => utf16(text).swap16(),
});
