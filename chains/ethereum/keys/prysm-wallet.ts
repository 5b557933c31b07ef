import { createHash } from 'node:crypto';
import * as z from 'zod';
import { tryParseJson } from '../../../core/parse.ts';
import { decryptSecret } from './keystore.ts';

/** Prysm keeps all keys in `all-accounts.keystore.json`, which names none of them. */

/** Go writes bytes in base64, and an empty list as null. */
const byteStrings = z
  .array(z.base64())
  .nullable()
  .transform((list) => (list ?? []).map((text) => Buffer.from(text, 'base64')));
const accounts = z.object({ private_keys: byteStrings, public_keys: byteStrings });

/**
 * Decrypts a wallet. The caller wipes the secrets.
 * @throws Error if it is not a wallet, or the password is wrong.
 */
export const openPrysmWallet = async (
  text: string,
  password: string,
): Promise<{ publicKey: string; secret: Buffer }[]> => {
  const plaintext = await decryptSecret(text, password).catch((error: unknown) => {
    // Unlike the standard, Prysm drops a password's accents.
    const unaccented = password.normalize('NFKD').replace(/\p{Mn}/gu, '');
    if (unaccented === password) throw error;
    return decryptSecret(text, unaccented);
  });
  const store = tryParseJson(accounts, plaintext.toString('utf8'));
  plaintext.fill(0);
  if (!store || store.private_keys.length !== store.public_keys.length) {
    throw new Error('it is not a Prysm wallet');
  }
  return store.private_keys.map((secret, index) => ({
    publicKey: `0x${store.public_keys[index]?.toString('hex')}`,
    secret,
  }));
};

const maxRemembered = 2_000;
/** The inventory asks every few seconds, and deriving the wallet's key is slow on purpose. */
const remembered = new Map<string, Promise<string[] | null>>();

/** The public keys in a wallet, or null if it does not open with this password. */
export const listWalletKeys = (text: string, password: string): Promise<string[] | null> => {
  const id = createHash('sha256').update(text).update(password).digest('hex');
  const result =
    remembered.get(id) ??
    openPrysmWallet(text, password).then(
      (keys) => {
        for (const { secret } of keys) secret.fill(0);
        return keys.map(({ publicKey }) => publicKey);
      },
      () => null,
    );
  if (remembered.size >= maxRemembered) remembered.clear();
  remembered.set(id, result);
  return result;
};
