import * as z from 'zod';
import type { ClientCheck } from '../../interface/node/client-check.ts';
import { callRpc } from '../../shared/rpc/rpc.ts';
import { parseNode } from '../config.ts';

const status = z.object({ version: z.object({ version: z.string() }) });

export const clientCheck: ClientCheck = {
  release: async (node, signal) => {
    const reply = await callRpc(parseNode(node).rpc, { method: 'status', params: [] }, signal);
    return { name: 'nearcore', version: status.parse(reply).version.version };
  },
};
