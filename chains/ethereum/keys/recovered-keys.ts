import * as z from 'zod';
import { tryParseJson } from '../../../core/parse.ts';
import { loadBls, parseSecrets } from './bls.ts';
import { invalidKeystore } from './find-keystores.ts';
import { ethereumKey } from './key-format.ts';
import type { Attempt } from './keystore-files.ts';
import { createPassword, sealKeystore } from './keystore.ts';

/** Reads a decrypted recovery copy: keystores with their passwords, or one secret key a line. */

const keystoreList = z.object({ keystores: z.array(z.string()), passwords: z.array(z.string()) });
const keystore = z.object({ pubkey: z.string().regex(/^(0x)?[0-9a-fA-F]{96}$/) });

/** True also for a list that was cut short. */
export const isKeystoreList = (text: string): boolean => /^\s*\{\s*"keystores"\s*:/.test(text);

/** Turns them into keystores, so that copies of both formats can be merged. */
const readLines = async (file: string, text: string): Promise<Attempt[]> => {
  const parsed = await ethereumKey.read(text);
  if (!parsed) {
    throw invalidKeystore(
      `${file} is neither a complete recovery copy nor a list of Ethereum keys`,
    );
  }
  const bls = await loadBls();
  const secrets = parseSecrets(parsed.plaintext);
  parsed.plaintext.fill(0);
  const password = createPassword();
  return Promise.all(
    secrets.map(async (secret) => {
      const { publicKey } = bls(secret);
      const sealed = await sealKeystore({ publicKey, secret, password }).finally(() =>
        secret.fill(0),
      );
      return { file, publicKey, text: sealed.keystore, password };
    }),
  );
};

/** Opens no keystore. @throws BatonError KeyInvalid. */
export const listRecoveredKeys = async (file: string, text: string): Promise<Attempt[]> => {
  const list = tryParseJson(keystoreList, text);
  if (!list) return readLines(file, text);
  return list.keystores.map((entry, index) => {
    const name = `keystore ${index + 1} of ${file}`;
    const pubkey = tryParseJson(keystore, entry)?.pubkey;
    const password = list.passwords[index];
    if (pubkey === undefined) throw invalidKeystore(`${name} does not name its public key`);
    if (password === undefined) throw invalidKeystore(`${name} has no password`);
    const publicKey = `0x${pubkey.replace(/^0x/, '').toLowerCase()}`;
    return { file: name, text: entry, publicKey, password };
  });
};
