import type { NodeCode } from '../../interface/node/index.ts';
import { polkadotHandOver } from './hand-over.ts';

export const polkadotNodeCode: NodeCode = {
  driver: async () => (await import('./driver.ts')).createDriver,
  clientCheck: async () => (await import('./client-check.ts')).clientCheck,
  discovery: async () => (await import('./discovery.ts')).discoverClient,
  listOutdatedFields: async (config) =>
    (await import('./outdated-fields.ts')).listOutdatedFields(config),
  handOver: polkadotHandOver,
};
