import * as z from 'zod';
import type { ClientCheck } from '../client-check.ts';
import { callRpc } from '../rpc.ts';
import { parseNode } from './config.ts';

const reply = z.object({ 'solana-core': z.string() });

export const clientCheck: ClientCheck = {
  release: async (node, signal) => {
    const { client, rpc } = parseNode(node);
    const version = reply.parse(await callRpc(rpc, { method: 'getVersion' }, signal));
    return { name: client, version: version['solana-core'] };
  },
};
