import type { HandOverRules } from '../hand-over.ts';
import { parseNode } from './config.ts';
import { checkBeaconHealth } from './health.ts';
import { inspectLayout } from './layout.ts';
import { transfer } from './transfer.ts';

export const ethereumHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { synced, height } = await checkBeaconHealth(parseNode(chain).beacon, signal);
    return { synced, height };
  },
  inspectLayout,
  transfer,
};
