import * as z from 'zod';
import { addAppVersion } from '../../../core/guard/client.ts';
import type { ClientCheck } from '../../interface/node/client-check.ts';
import { getJson } from '../../shared/rpc/http.ts';
import { parseNode } from '../config.ts';
import { rpcReply } from '../protocol/reply.ts';
import { checkDoubleSignHeight } from './double-sign-check.ts';

const status = rpcReply({ node_info: z.object({ version: z.string() }) });
const abciInfo = rpcReply({ response: z.object({ version: z.string().default('') }) });

/** Two releases of a chain's binary may contain the same CometBFT. */
const readVersion = async (rpc: string, signal: AbortSignal): Promise<string> => {
  const { version } = status.parse(await getJson(rpc, '/status', signal)).node_info;
  const { response } = abciInfo.parse(await getJson(rpc, '/abci_info', signal));
  return addAppVersion(version, response.version);
};

export const clientCheck: ClientCheck = {
  release: async (node, signal) => ({
    name: 'CometBFT',
    version: await readVersion(parseNode(node).rpc, signal),
  }),
  setting: checkDoubleSignHeight,
};
