import type { NodeCode } from '../../interface/node/index.ts';
import { tryEd25519 } from '../../shared/node/trial-signature.ts';
import { nearHandOver } from './hand-over.ts';

export const nearNodeCode: NodeCode = {
  driver: async () => (await import('./driver.ts')).createDriver,
  clientCheck: async () => (await import('./client-check.ts')).clientCheck,
  discovery: async () => (await import('./discovery.ts')).discoverClient,
  handOver: nearHandOver,
  trySignature: tryEd25519,
};
