import * as z from 'zod';
import { DistressError } from '../../../core/guard/distress.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { base58 } from '../../shared/keys/base58.ts';

/**
 * Keypair files of `solana-keygen`: a JSON array of 64 numbers, which are the seed and the public
 * key.
 */

const pair = z.array(z.number().int().min(0).max(255)).length(64);
const keyFile = z.union([
  pair.transform((identity) => ({ identity, voter: identity })),
  z.strictObject({ identity: pair, voter: pair }),
]);

export interface SolanaKeys {
  readonly identity: string;
  readonly voter: string;
  /** The standard input for `set-identity` and `authorized-voter add`. Wiped by `drop`. */
  readonly identityText: Buffer;
  readonly voterText: Buffer;
  drop(): void;
}

/**
 * @throws Error if the public half does not match the seed. Signing with such a pair would leak the
 * key.
 */
const derivePublicKey = (bytes: readonly number[]): string => {
  const seed = Buffer.from(bytes.slice(0, 32));
  try {
    const derived = getRawPublicKey(toPrivateKey(seed));
    if (!derived.equals(Buffer.from(bytes.slice(32)))) {
      throw new DistressError(
        'KeyInvalid',
        'the public half of the keypair does not match its secret half',
      );
    }
    return base58(derived);
  } finally {
    seed.fill(0);
  }
};

/**
 * @param key the sealed key: a keypair file, or `{"identity": […], "voter": […]}` if the authorized
 * voter is a separate key.
 * @throws Error if it is neither.
 */
export const parseKeys = (key: Buffer): SolanaKeys => {
  let value: unknown;
  try {
    value = JSON.parse(key.toString('utf8'));
  } catch {
    throw new DistressError('KeyInvalid', 'the key is not JSON');
  }
  const parsed = keyFile.safeParse(value);
  if (!parsed.success)
    throw new DistressError('KeyInvalid', 'the key is not a keypair of 64 numbers');
  const { identity, voter } = parsed.data;
  const publicKeys = { identity: derivePublicKey(identity), voter: derivePublicKey(voter) };
  const texts = [identity, voter].map((bytes) => Buffer.from(JSON.stringify(bytes)));
  const [identityText = Buffer.alloc(0), voterText = Buffer.alloc(0)] = texts;
  const drop = (): void => {
    for (const text of [identityText, voterText]) text.fill(0);
    for (const bytes of [identity, voter]) bytes.fill(0);
  };
  return { ...publicKeys, identityText, voterText, drop };
};
