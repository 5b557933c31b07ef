import { createHash, type KeyObject } from 'node:crypto';
import { base58 } from '../../../../../chains/shared/keys/base58.ts';
import { randomHex } from '../../../../../adapters/os/clock.ts';
import { toPrivateKey, getRawPublicKey } from '../../../../../adapters/os/ed25519.ts';

/** Keypairs as `solana-keygen` writes them. */

export interface Pair {
  readonly address: string;
  readonly privateKey: KeyObject;
  /** JSON array of 64 numbers. */
  readonly text: string;
}

export const pairFromSeed = (seed: Buffer): Pair => {
  const privateKey = toPrivateKey(seed);
  const raw = getRawPublicKey(privateKey);
  return { address: base58(raw), privateKey, text: JSON.stringify([...seed, ...raw]) };
};

export const randomPair = (): Pair =>
  pairFromSeed(createHash('sha256').update(randomHex(32)).digest());

/** @throws Error as `read_keypair` does. */
export const readPair = (text: string): Pair => {
  const value: unknown = JSON.parse(text);
  if (
    !Array.isArray(value) ||
    value.length !== 64 ||
    !value.every((item) => Number.isInteger(item) && item >= 0 && item <= 255)
  ) {
    throw new Error('invalid keypair');
  }
  const bytes = Buffer.from(value as number[]);
  const pair = pairFromSeed(bytes.subarray(0, 32));
  if (pair.text !== JSON.stringify([...bytes])) throw new Error('keypair mismatch');
  return pair;
};
