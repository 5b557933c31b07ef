import * as z from 'zod';
import { getRawPublicKey, toPrivateKey } from '../../adapters/os/ed25519.ts';
import { tryParseJson } from '../../core/parse.ts';
import type { HandOverRules } from '../hand-over.ts';
import { getJson } from '../http.ts';
import { parseCommit } from './commit.ts';
import { parseNode, type CometbftNode } from './config.ts';
import { toAddress } from './identity.ts';
import { findNodeHome } from './node-home.ts';
import { rpcReply, syncInfo } from './reply.ts';

const status = rpcReply({
  sync_info: syncInfo,
  validator_info: z
    .object({ pub_key: z.object({ value: z.string() }), voting_power: z.coerce.number() })
    .optional()
    .catch(undefined),
});

export const readNodeStatus = async (
  { rpc }: CometbftNode,
  signal: AbortSignal,
): Promise<z.infer<typeof status>> => status.parse(await getJson(rpc, '/status', signal));

const maxCommits = 5;

/** The newest of the node's last blocks above `height` that has the validator's vote, or null. */
export const findVoteAbove = async (
  node: CometbftNode,
  height: number,
  signal: AbortSignal,
): Promise<number | null> => {
  const head = (await readNodeStatus(node, signal)).sync_info.latest_block_height;
  for (let at = head; at > Math.max(height, head - maxCommits); at -= 1) {
    const { signers } = parseCommit(await getJson(node.rpc, `/commit?height=${at}`, signal), at);
    if (signers.has(toAddress(node.publicKey))) return at;
  }
  return null;
};

const keyFile = z.object({ priv_key: z.object({ value: z.string() }) });

/** Reads priv_validator_key.json, and the base64 key of tmkms. */
export const holdsKey = (text: string, publicKey: string): boolean => {
  const encoded = tryParseJson(keyFile, text)?.priv_key.value ?? text.trim();
  const bytes = Buffer.from(z.base64().safeParse(encoded).data ?? '', 'base64');
  const isMatch =
    [32, 64].includes(bytes.length) &&
    getRawPublicKey(toPrivateKey(bytes.subarray(0, 32))).toString('base64') === publicKey;
  bytes.fill(0);
  return isMatch;
};

export const cometbftHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { sync_info: sync } = await readNodeStatus(parseNode(chain), signal);
    return { synced: !sync.catching_up, height: sync.latest_block_height };
  },
  listKeyPlaces: (_, launch) => {
    const home = findNodeHome(launch);
    return home ? [home.keyFile] : [];
  },
  recognize: ({ chain }, { text }) =>
    holdsKey(text, parseNode(chain).publicKey) ? 'key' : 'other',
  listMissingSteps: () => [],
};
