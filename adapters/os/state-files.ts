import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type * as z from 'zod';
import { replaceDurably } from './durable.ts';
import { tryParseJson } from '../../core/parse.ts';

/** The JSON files in the guard's state folder. */

interface JsonFile<T> {
  /** Null if there is none. */
  readonly read: (stateDir: string) => T | null;
  readonly write: (stateDir: string, value: T) => void;
  readonly remove: (stateDir: string) => void;
}

export const jsonFile = <T>(name: string, schema: z.ZodType<T>): JsonFile<T> => ({
  read: (stateDir) => {
    const file = join(stateDir, name);
    if (!existsSync(file)) return null;
    const value = tryParseJson(schema, readFileSync(file, 'utf8'));
    if (!value) throw new Error(`${file} is damaged`);
    return value;
  },
  write: (stateDir, value) => {
    const file = join(stateDir, name);
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    const text = `${JSON.stringify(value, null, 2)}\n`;
    replaceDurably({ file, temporary: `${file}.tmp`, text, description: file });
  },
  remove: (stateDir) => rmSync(join(stateDir, name), { force: true }),
});
