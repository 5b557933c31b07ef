import type { NodeCode } from '../../interface/node/index.ts';
import { tryEd25519 } from '../../shared/node/trial-signature.ts';
import { parseNode } from '../config.ts';
import { cometbftHandOver } from './hand-over.ts';

export const cometbftNodeCode: NodeCode = {
  driver: async () => (await import('./driver.ts')).createDriver,
  memberDriver: async () => {
    const { CometbftMemberDriver } = await import('./member-driver.ts');
    return (options) =>
      new CometbftMemberDriver({
        ...options,
        config: { ...options.config, chain: parseNode(options.config.chain) },
      });
  },
  clientCheck: async () => (await import('./client-check.ts')).clientCheck,
  discovery: async () => (await import('./discovery.ts')).discoverClient,
  handOver: cometbftHandOver,
  trySignature: tryEd25519,
};
