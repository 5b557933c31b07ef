import { createHash } from 'node:crypto';
import type { ChainConfig } from '../../../core/config/config.ts';
import { keyBytes, watchedConfig } from '../config.ts';

/** The consensus address, in upper-case hex. */
export const toAddress = (publicKey: string): string => {
  const key = Buffer.from(publicKey, 'base64');
  const hash = createHash('sha256').update(key).digest();
  const address =
    key.length === keyBytes.secp256k1
      ? createHash('ripemd160').update(hash).digest()
      : hash.subarray(0, 20);
  return address.toString('hex').toUpperCase();
};

export interface Identity {
  readonly chainId: string;
  readonly address: string;
}

const identities = new WeakMap<ChainConfig, Identity>();

/** Computed once for each configuration, because every probe needs it. */
export const getIdentity = ({ chain }: { readonly chain: ChainConfig }): Identity => {
  const known = identities.get(chain);
  if (known) return known;
  const { chainId, publicKey = '', address } = watchedConfig.parse(chain);
  const identity = { chainId, address: address ?? toAddress(publicKey) };
  identities.set(chain, identity);
  return identity;
};
