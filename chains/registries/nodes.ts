import type { ChainConfig } from '../../core/config/config.ts';
import { cometbftNodeCode } from '../cometbft/node/index.ts';
import { ethereumNodeCode } from '../ethereum/node/index.ts';
import type { HandOverRules } from '../interface/node/hand-over.ts';
import type { NodeCode } from '../interface/node/index.ts';
import { nearNodeCode } from '../near/node/index.ts';
import { polkadotNodeCode } from '../polkadot/node/index.ts';
import { solanaNodeCode } from '../solana/node/index.ts';
import { systemdNodeCode } from '../systemd/node/index.ts';

/** Keyed by chain kind. Only the guard imports this. */
const nodeCodes: Readonly<Record<string, NodeCode>> = {
  cometbft: cometbftNodeCode,
  ethereum: ethereumNodeCode,
  near: nearNodeCode,
  polkadot: polkadotNodeCode,
  solana: solanaNodeCode,
  systemd: systemdNodeCode,
};

export const getNodeCode = ({ kind }: Pick<ChainConfig, 'kind'>): NodeCode => {
  const code = nodeCodes[kind];
  if (!code) throw new Error(`chains/registries/nodes.ts does not list ${kind}`);
  return code;
};

export const getHandOverRules = (chain: ChainConfig): HandOverRules => getNodeCode(chain).handOver;
