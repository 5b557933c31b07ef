import { DistressError } from '../../../core/guard/distress.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { parseNode } from '../config.ts';

/**
 * CometBFT generates a key file whenever it finds none, even with a remote signer. Such a key
 * belongs to no validator.
 */
export const isForeignKey = (text: string, node: ChainConfig): boolean => {
  try {
    const { priv_key: key } = JSON.parse(text) as {
      priv_key?: { type?: unknown; value?: unknown };
    };
    if (key?.type !== 'tendermint/PrivKeyEd25519' || typeof key.value !== 'string') return false;
    const bytes = Buffer.from(key.value, 'base64');
    // Derive the public key, because the one stated in the file could be wrong.
    return (
      bytes.length === 64 &&
      getRawPublicKey(toPrivateKey(bytes.subarray(0, 32))).toString('base64') !==
        parseNode(node).publicKey
    );
  } catch {
    return false;
  }
};

/**
 * An earlier release sealed any 32 bytes. The signer refuses other lengths.
 * @throws DistressError KeyInvalid if the seed belongs to another validator.
 */
export const requireOwnSeed = (seed: Buffer, publicKey: string): void => {
  if (seed.length !== 32) return;
  const derived = getRawPublicKey(toPrivateKey(seed));
  if (derived.equals(Buffer.from(publicKey, 'base64'))) return;
  throw new DistressError(
    'KeyInvalid',
    `the sealed key does not belong to ${publicKey}, but to ${derived.toString('base64')}. ` +
      "Seal the right key, or correct chain.publicKey in the guard's file",
  );
};
