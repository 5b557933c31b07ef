import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { released } from './tree.ts';

/** What the release left behind, as `make.ts` took it. */

export const sampleFile = (name: string): string => join(import.meta.dirname, released, name);
export const sample = <T>(name: string): T =>
  JSON.parse(readFileSync(sampleFile(name), 'utf8')) as T;
