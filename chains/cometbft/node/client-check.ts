import * as z from 'zod';
import type { ClientCheck } from '../../interface/node/client-check.ts';
import { getJson } from '../../shared/rpc/http.ts';
import { parseNode } from '../config.ts';
import { rpcReply } from '../protocol/reply.ts';
import { checkDoubleSignHeight } from './double-sign-check.ts';

const status = rpcReply({ node_info: z.object({ version: z.string() }) });

export const clientCheck: ClientCheck = {
  release: async (node, signal) => ({
    name: 'CometBFT',
    version: status.parse(await getJson(parseNode(node).rpc, '/status', signal)).node_info.version,
  }),
  setting: checkDoubleSignHeight,
};
