import * as z from 'zod';
import type { ClientCheck } from '../../interface/node/client-check.ts';
import { callRpc } from '../../shared/rpc/rpc.ts';
import { parseNode } from '../config.ts';

export const clientCheck: ClientCheck = {
  release: async (node, signal) => {
    const query = async (method: string): Promise<string> =>
      z.string().parse(await callRpc(parseNode(node).rpc, { method, params: [] }, signal));
    const name = (await query('system_name')).replace(/^Parity /, '');
    return { name, version: await query('system_version') };
  },
};
