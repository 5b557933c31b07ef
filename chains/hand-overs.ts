import type { ChainConfig } from '../core/config/config.ts';
import { cometbftHandOver } from './cometbft/hand-over.ts';
import { ethereumHandOver } from './ethereum/hand-over.ts';
import type { HandOverRules } from './hand-over.ts';
import { nearHandOver } from './near/hand-over.ts';
import { polkadotHandOver } from './polkadot/hand-over.ts';
import { solanaHandOver } from './solana/hand-over.ts';
import { systemdHandOver } from './systemd/hand-over.ts';

/** Keyed by chain kind. Separate from the registry, so that only the guard bundles them. */
const handOvers: Readonly<Record<string, HandOverRules>> = {
  cometbft: cometbftHandOver,
  ethereum: ethereumHandOver,
  near: nearHandOver,
  polkadot: polkadotHandOver,
  solana: solanaHandOver,
  systemd: systemdHandOver,
};

export const getHandOverRules = ({ kind }: ChainConfig): HandOverRules => {
  const rules = handOvers[kind];
  if (!rules) throw new Error(`chains/hand-overs.ts does not list ${kind}`);
  return rules;
};
