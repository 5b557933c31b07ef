import * as z from 'zod';
import type { ClientCheck } from '../../interface/node/client-check.ts';
import { callRpc } from '../../shared/rpc/rpc.ts';
import { createClient } from './client.ts';
import { parseNode } from '../config.ts';
import { readFiredancerAccess } from './start-settings.ts';

const reply = z.object({ 'solana-core': z.string() });

export const clientCheck: ClientCheck = {
  admin: {
    readAccess: (node) => {
      const { client, configFile = '' } = parseNode(node);
      return client === 'agave' ? {} : readFiredancerAccess(configFile);
    },
    rehearse: (node, run, timeoutMs) => createClient(parseNode(node), run).rehearse(timeoutMs),
  },
  release: async (node, signal) => {
    const { client, rpc } = parseNode(node);
    const version = reply.parse(await callRpc(rpc, { method: 'getVersion' }, signal));
    return { name: client, version: version['solana-core'] };
  },
};
