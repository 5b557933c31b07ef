import { AsyncLocalStorage } from 'node:async_hooks';
import {
  closeSync,
  constants,
  fstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { normalize } from 'node:path';
import { decodeText } from './text-file.ts';

/** Reads a client's files. A missing file is a result, and one that cannot be read is an error. */

const maxFileBytes = 16 * 1024 * 1024;

export const isMissing = (error: unknown): boolean =>
  ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '');

/** Returns null if the action's path does not exist. */
export const unlessMissing = <T>(action: () => T): T | null => {
  try {
    return action();
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
};

const substitutes = new AsyncLocalStorage<ReadonlyMap<string, string>>();

/** Within the action, `readClientFile` returns these texts for the files with these real paths. */
export const withClientFiles = <T>(texts: ReadonlyMap<string, string>, action: () => T): T =>
  substitutes.run(texts, action);

/** Opens without blocking, because the client's user may put a pipe in the file's place. */
export const readClientFile = (file: string): string | null => {
  const substitute = substitutes.getStore()?.get(resolveLinks(file));
  if (substitute !== undefined) return substitute;
  const fd = unlessMissing(() => openSync(file, constants.O_RDONLY | constants.O_NONBLOCK));
  if (fd === null) return null;
  try {
    const facts = fstatSync(fd);
    if (!facts.isFile()) throw new Error(`${file} is not a regular file`);
    if (facts.size > maxFileBytes) throw new Error(`${file} is larger than 16 MiB`);
    const bytes = readFileSync(fd);
    const text = decodeText(bytes);
    bytes.fill(0);
    return text;
  } finally {
    closeSync(fd);
  }
};

/** Null if the file cannot be read, for whatever reason. It also opens without blocking. */
export const readFileStart = (file: string, maxBytes: number): string | null => {
  try {
    const fd = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const start = Buffer.alloc(maxBytes);
      return start.toString('utf8', 0, readSync(fd, start));
    } finally {
      closeSync(fd);
    }
  } catch {
    return null;
  }
};

export const listClientFolder = (folder: string): string[] =>
  unlessMissing(() => readdirSync(folder).sort()) ?? [];

/** The same for every path that leads to a file, through links or mounts. Null if it is missing. */
export const identifyFile = (path: string): string | null => {
  const facts = unlessMissing(() => statSync(path, { bigint: true }));
  return facts && `${facts.dev}:${facts.ino}`;
};

export const isSameFile = (first: string, second: string): boolean =>
  (identifyFile(first) ?? first) === (identifyFile(second) ?? second);

/** A missing path stays as it is. */
export const resolveLinks = (path: string): string =>
  unlessMissing(() => realpathSync(path)) ?? path;

/** Both paths are absolute, and are normalized so that `..` cannot escape. */
export const isWithin = (path: string, folder: string): boolean =>
  `${normalize(path)}/`.startsWith(
    folder === '/' ? '/' : `${normalize(folder).replace(/\/$/, '')}/`,
  );
