import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';

/**
 * Converts Ed25519 keys between the 32 raw bytes that chains and configurations use, and Node's key
 * objects.
 */

/** The DER prefixes that precede a key's 32 bytes. */
const pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex');
const spkiPrefix = Buffer.from('302a300506032b6570032100', 'hex');

/**
 * @param seed 32 bytes. The caller wipes it, and no other copy remains.
 * @throws if it is shorter. Node ignores extra bytes.
 */
export const toPrivateKey = (seed: Buffer): KeyObject => {
  const der = Buffer.concat([pkcs8Prefix, seed]);
  try {
    return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  } finally {
    der.fill(0);
  }
};

/** @param raw 32 bytes. @throws if it is shorter. */
export const toPublicKey = (raw: Buffer): KeyObject =>
  createPublicKey({ key: Buffer.concat([spkiPrefix, raw]), format: 'der', type: 'spki' });

/** The 32 bytes of a public key, or of a private key's public half. */
export const getRawPublicKey = (key: KeyObject): Buffer =>
  (key.type === 'private' ? createPublicKey(key) : key)
    .export({ format: 'der', type: 'spki' })
    .subarray(-32);
