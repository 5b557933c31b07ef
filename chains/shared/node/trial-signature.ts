import { sign, verify } from 'node:crypto';
import { getRawPublicKey, toPrivateKey, toPublicKey } from '../../../adapters/os/ed25519.ts';

const secret = Buffer.alloc(32, 1);
const message = Buffer.alloc(32, 2);

/** A Node that uses the system's OpenSSL may lack Ed25519 in FIPS mode. */
export const tryEd25519 = async (): Promise<boolean> => {
  const key = toPrivateKey(secret);
  return verify(null, message, toPublicKey(getRawPublicKey(key)), sign(null, message, key));
};
