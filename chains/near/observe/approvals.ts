import * as z from 'zod';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import type { Status } from '../protocol/node-rpc.ts';

/**
 * A block has one place for each block producer's approval, in the order in which `status` lists
 * them. It is a twentieth of the size of the validator set. A block does not wait for all approvals,
 * so one that is present shows that the node runs, and one that is absent shows nothing.
 */

/** Less than half of a probe interval, after which the counters would show a failure. */
const maxBlocks = 3;

const hash = z.string().max(100);
const producers = z.object({
  sync_info: z.object({ latest_block_hash: hash }),
  validators: z.array(z.object({ account_id: z.string() })),
});
const block = z.object({
  header: z.object({
    height: z.number(),
    prev_hash: hash,
    epoch_id: hash,
    approvals: z.array(z.string().min(64).nullable()),
  }),
});

/** `not-due` for an account that produces no blocks, and only endorses. */
type Approval = 'seen' | 'unseen' | 'not-due';

/**
 * Whether one of the newest blocks above a height has this account's approval.
 * @throws Error if a block cannot be read.
 */
export const findApproval = async (
  endpoint: Endpoint,
  { status, account, above }: { status: Status; account: string; above: number },
): Promise<Approval> => {
  const { validators, sync_info: sync } = producers.parse(status);
  const index = validators.findIndex((producer) => producer.account_id === account);
  if (index === -1) return 'not-due';
  let blockHash = sync.latest_block_hash;
  let epoch: string | undefined;
  for (let count = 0; count < maxBlocks; count += 1) {
    const query = { method: 'block', params: { block_id: blockHash } };
    const { header } = block.parse(await cachedRpc(endpoint)(endpoint.url, query, endpoint.signal));
    epoch ??= header.epoch_id;
    // An earlier epoch has another order.
    if (header.height <= above || header.epoch_id !== epoch) return 'unseen';
    if (header.approvals[index]) return 'seen';
    blockHash = header.prev_hash;
  }
  return 'unseen';
};
