import * as z from 'zod';
import { privateKeyOf, rawPublicKeyOf } from '../../runtime/ed25519.ts';
import { decodeText } from '../../runtime/text-file.ts';
import { base58, fromBase58 } from '../base58.ts';
import type { NearNode } from './config.ts';

/** near-cli writes `private_key`, and neard reads both names. */
const keyFile = z.object({
  account_id: z.string().max(64),
  public_key: z.string().max(200),
  secret_key: z.string().optional(),
  private_key: z.string().optional(),
});

/** Null unless the secret is a seed followed by the public key of that seed. */
const derivePublicKey = (secret: string): string | null => {
  const pair = fromBase58(/^ed25519:([1-9A-HJ-NP-Za-km-z]{64,88})$/.exec(secret)?.[1] ?? '');
  const derived = pair.length === 64 ? rawPublicKeyOf(privateKeyOf(pair.subarray(0, 32))) : null;
  const isPair = derived?.equals(pair.subarray(32)) === true;
  pair.fill(0);
  return isPair ? `ed25519:${base58(derived)}` : null;
};

/**
 * The sealed `validator_key.json` as neard reads it. An earlier release sealed the file unread, and
 * neard signs with the secret whatever `public_key` says, so the public key is derived.
 * @throws Error KeyInvalid unless it is the key of this node's validator.
 */
export const readOwnKey = (sealed: Buffer, { accountId, publicKey }: NearNode): string => {
  const text = decodeText(sealed);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error('KeyInvalid: the key is not JSON');
  }
  const file = keyFile.safeParse(value).data;
  if (!file) throw new Error('KeyInvalid: the key is no validator_key.json');
  if (file.account_id !== accountId || file.public_key !== publicKey) {
    throw new Error(
      `KeyInvalid: the key is of ${file.account_id}, ${file.public_key}, not of ${accountId}, ${publicKey}. Seal the right key, or correct the guard's file`,
    );
  }
  if (derivePublicKey(file.secret_key ?? file.private_key ?? '') !== publicKey) {
    throw new Error(`KeyInvalid: secret_key is not the secret of ${publicKey}. Seal the right key`);
  }
  return text;
};
