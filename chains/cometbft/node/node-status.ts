import * as z from 'zod';
import { getJson } from '../../shared/rpc/http.ts';
import { parseCommit } from '../protocol/commit.ts';
import type { CometbftNode } from '../config.ts';
import { toAddress } from '../protocol/identity.ts';
import { rpcReply, syncInfo } from '../protocol/reply.ts';

/** What the local node's RPC shows about who signs. */

const status = rpcReply({
  sync_info: syncInfo,
  validator_info: z
    .object({ pub_key: z.object({ value: z.string() }), voting_power: z.coerce.number() })
    .optional()
    .catch(undefined),
});

export const readNodeStatus = async (
  { rpc }: Pick<CometbftNode, 'rpc'>,
  signal: AbortSignal,
): Promise<z.infer<typeof status>> => status.parse(await getJson(rpc, '/status', signal));

/** The public key of the node's key file or signer. Undefined while the node is down. */
export const readLoadedKey = (
  node: Pick<CometbftNode, 'rpc'>,
  signal: AbortSignal,
): Promise<string | undefined> =>
  readNodeStatus(node, signal).then(
    (status) => status.validator_info?.pub_key.value,
    () => undefined,
  );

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
