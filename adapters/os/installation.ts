import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Where Baton is installed. A checkout runs TypeScript. The package has bundles in `lib`, and all
 * other files in the same places as the checkout.
 */

export const root = join(import.meta.dirname, '..', '..');
export const isPackage = import.meta.filename.endsWith('.js');

/** The runbooks link to the rest of the manual, which the package has beside `dist`. */
export const runbooksFolder = join(root, isPackage ? '../..' : '', 'docs', 'runbooks');

export const toBundleName = (path: string): string =>
  path.replace(/\.ts$/, '').replaceAll('/', '-');

/**
 * The file of a program that Baton starts as a process.
 * @param path its path in the checkout. The build finds programs by this string literal.
 */
export const programFile = (path: string): string =>
  isPackage ? join(root, 'lib', `${toBundleName(path)}.js`) : join(root, path);

export const version = (): string =>
  (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }).version;
