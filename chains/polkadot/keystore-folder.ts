import { join } from 'node:path';
import * as z from 'zod';
import { listClientFolder } from '../../adapters/os/client-files.ts';
import { readTextFile } from '../../adapters/os/text-file.ts';
import { BatonError } from '../../core/errors.ts';
import { tryParseJson } from '../../core/parse.ts';
import { invalidKey } from '../key-format.ts';

/**
 * A node's keystore has one file for each key, named after its type and public key in hex. A
 * rotation adds files and removes none.
 */

const field = '--key-file';
const fix =
  'Nothing was sealed. Give the folder BASE-PATH/chains/CHAIN/keystore of the node that signs today.';
const typeDigits = 8;

/** The chain concatenates the keys in the order of its runtime. */
export const areSessionKeys = (publicKeys: readonly string[], joined: string): boolean => {
  const digits = publicKeys.map((hex) => hex.slice(2));
  return (
    joined.length === digits.join('').length + 2 &&
    digits.reduce((rest, hex) => rest.replace(hex, ''), joined) === '0x'
  );
};

const listKeyNames = (folder: string): string[] => {
  try {
    return listClientFolder(folder).filter((name) => /^([0-9a-f]{2}){36,37}$/.test(name));
  } catch (cause) {
    const message = `cannot read ${folder}: ${(cause as Error).message}`;
    throw new BatonError('InputInvalid', message, { cause, field, fix });
  }
};

const readSuri = (file: string): string => {
  const suri = tryParseJson(z.string(), readTextFile(file, { field, fix, maxBytes: 4_096 }));
  if (!suri) throw invalidKey(`${file} holds no secret phrase or seed`);
  return suri;
};

/**
 * @param registered the stash's session keys, as each vantage shows them.
 * @returns those keys, as the text of a key file.
 * @throws BatonError InputInvalid or KeyInvalid.
 */
export const readKeystoreFolder = (folder: string, registered: readonly string[]): string => {
  const names = listKeyNames(folder);
  const toPublicKey = (name: string): string => `0x${name.slice(typeDigits)}`;
  for (const joined of registered) {
    const current = names.filter((name) => joined.includes(name.slice(typeDigits)));
    if (!areSessionKeys(current.map(toPublicKey), joined)) continue;
    const keys = current.map((name) => ({
      type: Buffer.from(name.slice(0, typeDigits), 'hex').toString(),
      suri: readSuri(join(folder, name)),
      public: toPublicKey(name),
    }));
    return JSON.stringify({ keys });
  }
  throw new BatonError(
    'KeyInvalid',
    `${folder} has ${names.length} keys, but not the whole set that the stash has registered: ${registered[0] ?? 'none yet'}`,
    { field, fix },
  );
};
