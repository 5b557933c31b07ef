import { closeSync, constants, fsyncSync, openSync, writeFileSync } from 'node:fs';
import { isMap, isSeq, parseDocument } from 'yaml';
import { readKeyFile } from '../../../adapters/os/key-files.ts';
import { normalizeKey } from './keymanager-files.ts';

/**
 * Lighthouse's validator_definitions.yml. The client does not start while an entry names a missing
 * keystore, and a DELETE removes the keystore of an entry even if that is disabled.
 */

export interface Definitions {
  /** The validator's keys that have an entry. */
  readonly publicKeys: readonly string[];
  /** Rewrites the file without those entries. Not atomic, so the caller keeps a copy meanwhile. */
  remove(): void;
}

/** In place, because the guard's sandbox cannot give a new file to the client's user. */
const overwrite = (file: string, text: string): void => {
  const fd = openSync(file, constants.O_WRONLY | constants.O_TRUNC | constants.O_NOFOLLOW);
  try {
    writeFileSync(fd, text);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
};

/** Null if it has no entry for these keys, or is invalid, in which case the client loads none. */
export const readDefinitions = (file: string, wanted: readonly string[]): Definitions | null => {
  // Any other schema reads an unquoted public key as a number.
  const document = parseDocument(readKeyFile(file).toString('utf8'), { schema: 'failsafe' });
  const list = document.contents;
  if (document.errors.length > 0 || !isSeq(list)) return null;
  const getKey = (entry: unknown): string =>
    isMap(entry) && entry.get('type') === 'local_keystore'
      ? normalizeKey(String(entry.get('voting_public_key')))
      : '';
  const publicKeys = list.items.map(getKey).filter((key) => wanted.includes(key));
  if (publicKeys.length === 0) return null;
  return {
    publicKeys,
    remove: () => {
      list.items = list.items.filter((entry) => !wanted.includes(getKey(entry)));
      overwrite(file, document.toString({ lineWidth: 0 }));
    },
  };
};
