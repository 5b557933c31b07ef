import type { HandOverRules } from '../hand-over.ts';
import { getJson } from '../http.ts';
import { parseNode } from './config.ts';
import { inspectLayout } from './layout.ts';
import { parseStatus } from './node-rpc.ts';

export const nearHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { sync_info: sync } = parseStatus(await getJson(parseNode(chain).rpc, '/status', signal));
    return { synced: !sync.syncing, height: sync.latest_block_height };
  },
  inspectLayout,
  safeStart: 'the chain is 30 blocks past its present height',
};
