import { toAddress } from './rpc-network.ts';

/** The response to NEAR's `block`, with the fields and size of one on mainnet. */

const anyHash = toAddress('any');
const signature = `ed25519:${anyHash}${anyHash}`;
const withHashes = (...names: string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, anyHash]));

export const toBlockHash = (height: number): string => String(height).padEnd(44, 'x');

const chunk = {
  ...withHashes('chunk_hash', 'encoded_merkle_root', 'outcome_root', 'outgoing_receipts_root'),
  ...withHashes('prev_block_hash', 'prev_state_root', 'tx_root'),
  balance_burnt: '500000000000000000000',
  bandwidth_requests: { V1: { requests: [] } },
  congestion_info: {
    allowed_shard: 1,
    buffered_receipts_gas: '0',
    delayed_receipts_gas: '0',
    receipt_bytes: 0,
  },
  encoded_length: 2_000,
  gas_limit: 1e15,
  gas_used: 5e12,
  rent_paid: '0',
  signature,
  validator_proposals: [],
  validator_reward: '0',
};

export const formatBlock = (block: {
  readonly height: number;
  readonly epoch: number;
  readonly shards: number;
  /** For each block producer, in the order of `status`. */
  readonly approvals: readonly boolean[];
}): string => {
  const { height, epoch, shards, approvals } = block;
  const chunks = Array.from({ length: shards }, (_, shard) => ({
    ...chunk,
    shard_id: shard,
    height_created: height,
    height_included: height,
  }));
  const header = {
    ...withHashes('next_epoch_id', 'prev_state_root', 'block_body_hash', 'chunk_receipts_root'),
    ...withHashes('chunk_headers_root', 'chunk_tx_root', 'outcome_root', 'challenges_root'),
    ...withHashes('random_value', 'last_final_block', 'last_ds_final_block', 'next_bp_hash'),
    height,
    hash: toBlockHash(height),
    prev_hash: toBlockHash(height - 1),
    epoch_id: `epoch-${epoch}`,
    approvals: approvals.map((isPresent) => (isPresent ? signature : null)),
    chunk_mask: chunks.map(() => true),
    chunk_endorsements: chunks.map(() => Array<number>(12).fill(255)),
    signature,
  };
  return JSON.stringify({ author: 'validator-0.poolv1.near', header, chunks });
};
