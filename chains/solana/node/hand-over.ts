import { getProgramName } from '../../shared/node/client-search.ts';
import type { HandOverRules } from '../../interface/node/hand-over.ts';
import { callRpc } from '../../shared/rpc/rpc.ts';
import { parseNode } from '../config.ts';
import { inspectLayout } from './layout.ts';
import { fetchSlot, requireHealthy } from '../protocol/node-rpc.ts';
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
  // Caddy and many other programs also start with `run --config`.
  isClient: (program) =>
    isAgave(program) || (isFiredancer(program) && /^fd|dancer/.test(getProgramName(program))),
  checkStart: listXdpObstacles,
  transfer,
};
