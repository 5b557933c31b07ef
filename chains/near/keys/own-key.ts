import * as z from 'zod';
import { DistressError } from '../../../core/guard/distress.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { decodeText } from '../../../adapters/os/text-file.ts';
import { base58, fromBase58 } from '../../shared/keys/base58.ts';
import type { NearNode } from '../config.ts';

/** near-cli writes `private_key`, and neard accepts both names. */
export const keyFile = z.object({
  account_id: z.string().max(64),
  public_key: z.string().max(200),
  secret_key: z.string().optional(),
  private_key: z.string().optional(),
});

/** @returns why the file's secret does not match its `public_key`, or null. */
export const findKeyFault = (
  file: z.infer<typeof keyFile>,
): { readonly field: string; readonly message: string } | null => {
  const secret = file.secret_key ?? file.private_key ?? '';
  const pair = fromBase58(/^ed25519:([1-9A-HJ-NP-Za-km-z]{64,88})$/.exec(secret)?.[1] ?? '');
  if (pair.length !== 64) {
    return { field: 'secret_key', message: 'secret_key is not a 64-byte Ed25519 key' };
  }
  const derived = getRawPublicKey(toPrivateKey(pair.subarray(0, 32)));
  const matches =
    derived.equals(pair.subarray(32)) && file.public_key === `ed25519:${base58(derived)}`;
  pair.fill(0);
  return matches
    ? null
    : { field: 'public_key', message: 'public_key does not belong to secret_key' };
};

/**
 * Validates the sealed `validator_key.json`, and returns it as text for neard. An earlier release
 * sealed the file without parsing it, and neard signs with the secret regardless of `public_key`,
 * so the public key is derived.
 * @throws DistressError KeyInvalid unless it is the key of this node's validator.
 */
export const readOwnKey = (sealed: Buffer, { accountId, publicKey }: NearNode): string => {
  const text = decodeText(sealed);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new DistressError('KeyInvalid', 'the key is not JSON');
  }
  const file = keyFile.safeParse(value).data;
  if (!file) throw new DistressError('KeyInvalid', 'the key is not a validator_key.json');
  if (file.account_id !== accountId || file.public_key !== publicKey) {
    throw new DistressError(
      'KeyInvalid',
      `the key belongs to ${file.account_id} (${file.public_key}), not to ${accountId} (${publicKey}). Seal the right key, or correct the guard's file`,
    );
  }
  const fault = findKeyFault(file);
  if (fault) throw new DistressError('KeyInvalid', `${fault.message}. Seal the right key`);
  return text;
};
