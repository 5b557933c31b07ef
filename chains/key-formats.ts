import type { ChainConfig } from '../core/config/config.ts';
import { cometbftKey } from './cometbft/key-format.ts';
import { ethereumKey } from './ethereum/key-format.ts';
import type { KeyFormat } from './key-format.ts';
import { nearKey } from './near/key-format.ts';
import { polkadotKey } from './polkadot/key-format.ts';
import { solanaKey } from './solana/key-format.ts';

/** By the kind of chain. Apart from the registry, so that no function and no guard carries them. */
export const keyFormats: Readonly<Record<string, KeyFormat>> = {
  cometbft: cometbftKey,
  ethereum: ethereumKey,
  near: nearKey,
  polkadot: polkadotKey,
  solana: solanaKey,
};

/**
 * Undefined where Baton never reads the key: any daemon, and nodes that each keep keys of their
 * own.
 */
export const keyFormatOf = (chain: ChainConfig): KeyFormat | undefined =>
  chain['mode'] === 'distinct-keys' ? undefined : keyFormats[chain.kind];
