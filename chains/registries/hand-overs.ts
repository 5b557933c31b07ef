import type { ChainConfig } from '../../core/config/config.ts';
import { cometbftHandOver } from '../cometbft/node/hand-over.ts';
import { ethereumHandOver } from '../ethereum/node/hand-over.ts';
import type { HandOverRules } from '../interface/hand-over.ts';
import { nearHandOver } from '../near/node/hand-over.ts';
import { polkadotHandOver } from '../polkadot/node/hand-over.ts';
import { solanaHandOver } from '../solana/node/hand-over.ts';
import { systemdHandOver } from '../systemd/node/hand-over.ts';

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
  if (!rules) throw new Error(`chains/registries/hand-overs.ts does not list ${kind}`);
  return rules;
};
