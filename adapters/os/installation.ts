import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Where Baton's own files lie. A checkout runs TypeScript; the package holds the same tree as
 * JavaScript.
 */

export const root = join(import.meta.dirname, '..', '..');
export const isPackage = import.meta.filename.endsWith('.js');

/** A program that Baton starts as a process, by its path in the checkout. */
export const programFile = (path: string): string =>
  join(root, isPackage ? path.replace(/\.ts$/, '.js') : path);

export const version = (): string =>
  (JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }).version;
