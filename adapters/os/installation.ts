import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Where Baton is installed. A checkout runs TypeScript, and the package has the same tree in
 * JavaScript.
 */

export const root = join(import.meta.dirname, '..', '..');
export const isPackage = import.meta.filename.endsWith('.js');

/** The file of a program that Baton starts as a process, given its path in the checkout. */
export const programFile = (path: string): string =>
  join(root, isPackage ? path.replace(/\.ts$/, '.js') : path);

export const version = (): string =>
  (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }).version;
