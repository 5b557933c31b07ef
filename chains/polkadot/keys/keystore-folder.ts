import { join } from 'node:path';
import * as z from 'zod';
import { readSourceText, type FileSource } from '../../../adapters/os/file-source.ts';
import { BatonError } from '../../../core/errors.ts';
import { getOriginalName } from '../../../core/guard/key-files.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { invalidKey } from '../../interface/key-format.ts';

/**
 * A node's keystore has one file for each key, named after its type and public key in hex. A
 * rotation adds files and removes none.
 */

const field = '--key-file';
const fix =
  'Nothing was sealed. Give the folder BASE-PATH/chains/CHAIN/keystore of the node that signs today.';
const typeDigits = 8;
const maxBytes = 4_096;

/** The chain concatenates the keys in the order of its runtime. */
export const areSessionKeys = (publicKeys: readonly string[], joined: string): boolean => {
  const digits = publicKeys.map((hex) => hex.slice(2));
  return (
    joined.length === digits.join('').length + 2 &&
    digits.reduce((rest, hex) => rest.replace(hex, ''), joined) === '0x'
  );
};

interface SessionKeyFile {
  readonly file: string;
  readonly type: string;
  readonly publicKey: string;
}

/** Null unless the file is named as a keystore names a key. */
export const parseKeyName = (file: string): SessionKeyFile | null => {
  const name = getOriginalName(file);
  if (!/^([0-9a-f]{2}){36,37}$/.test(name)) return null;
  const type = Buffer.from(name.slice(0, typeDigits), 'hex').toString();
  return { file, type, publicKey: `0x${name.slice(typeDigits)}` };
};

const listKeys = (source: FileSource, folder: string): SessionKeyFile[] => {
  try {
    return source.list(folder).flatMap((name) => parseKeyName(join(folder, name)) ?? []);
  } catch (cause) {
    const message = `cannot read ${folder}: ${(cause as Error).message}`;
    throw new BatonError('InputInvalid', message, { cause, field, fix });
  }
};

const readSuri = (source: FileSource, file: string): string => {
  const suri = tryParseJson(z.string(), readSourceText(source, file, { field, fix, maxBytes }));
  if (!suri) throw invalidKey(`${file} holds no secret phrase or seed`);
  return suri;
};

/** @returns the text of a key file. @throws BatonError InputInvalid or KeyInvalid. */
export const readSessionKeys = (source: FileSource, files: readonly SessionKeyFile[]): string => {
  const keys = files.map(({ file, type, publicKey }) => ({
    type,
    suri: readSuri(source, file),
    public: publicKey,
  }));
  return JSON.stringify({ keys });
};

/**
 * @param registered the stash's session keys, as each vantage shows them.
 * @returns those keys, as the text of a key file.
 * @throws BatonError InputInvalid or KeyInvalid.
 */
export const readKeystoreFolder = async (
  source: FileSource,
  folder: string,
  registered: readonly string[],
): Promise<string> => {
  await source.load([folder], { depth: 1, maxBytes: { '*': maxBytes } });
  const keys = listKeys(source, folder);
  for (const joined of registered) {
    const current = keys.filter(({ publicKey }) => joined.includes(publicKey.slice(2)));
    const publicKeys = current.map(({ publicKey }) => publicKey);
    if (areSessionKeys(publicKeys, joined)) return readSessionKeys(source, current);
  }
  throw new BatonError(
    'KeyInvalid',
    `${source.describe(folder)} has ${keys.length} keys, but not the whole set that the stash has registered: ${registered[0] ?? 'none yet'}`,
    { field, fix },
  );
};
