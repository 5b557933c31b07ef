import { createHash } from 'node:crypto';
import type { ChainConfig } from '../../core/config/config.ts';
import { parseConfig } from './config.ts';

/** Upper-case hex of the first 20 bytes of the key's SHA-256. */
export const toAddress = (publicKey: string): string =>
  createHash('sha256')
    .update(Buffer.from(publicKey, 'base64'))
    .digest('hex')
    .slice(0, 40)
    .toUpperCase();

export interface Identity {
  readonly chainId: string;
  readonly address: string;
}

const identities = new WeakMap<ChainConfig, Identity>();

/** Computed once for each configuration, because every probe needs it. */
export const getIdentity = ({ chain }: { readonly chain: ChainConfig }): Identity => {
  const known = identities.get(chain);
  if (known) return known;
  const { chainId, publicKey } = parseConfig(chain);
  const identity = { chainId, address: toAddress(publicKey) };
  identities.set(chain, identity);
  return identity;
};
