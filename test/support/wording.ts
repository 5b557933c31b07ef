import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..', '..');
const tempFolder = new RegExp(`(?<![\\w.])${tmpdir()}/[\\w.-]*\\w{6}`, 'g');

/** Text for a snapshot, without what differs between runs and machines. */
export const toStableText = (text: string | readonly string[]): string =>
  (typeof text === 'string' ? text : text.join('\n'))
    .replaceAll(process.execPath, '<node>')
    .replaceAll(`${root}/`, '<root>/')
    .replace(tempFolder, '<tmp>')
    .replace(/(127\.0\.0\.1|localhost):[3-6]\d{4}/g, '$1:<port>');
