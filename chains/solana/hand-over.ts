import type { HandOverRules } from '../hand-over.ts';
import { callRpc } from '../rpc.ts';
import { parseNode } from './config.ts';
import { inspectLayout } from './layout.ts';
import { fetchSlot, requireHealthy } from './node-rpc.ts';
import { isAgave, isFiredancer } from './start-settings.ts';
import { transfer } from './transfer.ts';
import { listXdpObstacles } from './xdp.ts';

export const solanaHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { rpc } = parseNode(chain);
    const height = await fetchSlot(callRpc, rpc, signal);
    const synced = await requireHealthy(callRpc, rpc, signal).then(
      () => true,
      () => false,
    );
    return { synced, height };
  },
  inspectLayout,
  isClient: (program) => isAgave(program) || isFiredancer(program),
  checkStart: listXdpObstacles,
  transfer,
};
