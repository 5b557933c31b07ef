import type { ChainConfig } from '../../core/config/config.ts';
import { cometbftKey } from '../cometbft/keys/key-format.ts';
import { ethereumKey } from '../ethereum/keys/key-format.ts';
import type { KeyFormat } from '../interface/key-format.ts';
import { nearKey } from '../near/keys/key-format.ts';
import { polkadotKey } from '../polkadot/keys/key-format.ts';
import { solanaKey } from '../solana/keys/key-format.ts';

/**
 * Keyed by chain kind. Separate from the registry, so that the functions and the guard do not
 * bundle them.
 */
export const keyFormats: Readonly<Record<string, KeyFormat>> = {
  cometbft: cometbftKey,
  ethereum: ethereumKey,
  near: nearKey,
  polkadot: polkadotKey,
  solana: solanaKey,
};

/**
 * Undefined where Baton never parses the key: for kind systemd, and when each node has its own
 * keys.
 */
export const findKeyFormat = (chain: ChainConfig): KeyFormat | undefined =>
  chain['mode'] === 'distinct-keys' ? undefined : keyFormats[chain.kind];
