import * as z from 'zod';
import { byteList, count, hexBytes, root, signature, uint64 } from './fields.ts';
import {
  byteListRoot,
  containerRoot,
  progressiveBytesRoot,
  progressiveContainerRoot,
  progressiveListRoot,
  uint256Root,
  uint64Root,
  vectorRoot,
} from './ssz.ts';

/** Since Gloas, a proposer that builds its own block signs the execution payload separately. */

const address = hexBytes(20);
const pubkey = hexBytes(48);
/** The server bounds the size of the whole request. */
const data = byteList(2 ** 30);
const extraDataBytes = 32;

const payload = z.object({
  parent_hash: root,
  fee_recipient: address,
  state_root: root,
  receipts_root: root,
  logs_bloom: hexBytes(256),
  prev_randao: root,
  block_number: uint64,
  gas_limit: uint64,
  gas_used: uint64,
  timestamp: uint64,
  extra_data: byteList(extraDataBytes),
  base_fee_per_gas: z.string().regex(/^\d{1,77}$/),
  block_hash: root,
  transactions: z.array(data),
  withdrawals: z.array(
    z.object({ index: uint64, validator_index: uint64, address, amount: uint64 }),
  ),
  blob_gas_used: uint64,
  excess_blob_gas: uint64,
  block_access_list: data,
  slot_number: count,
});

const deposit = z.object({ pubkey, withdrawal_credentials: root, amount: uint64, signature });
const requests = z.object({
  deposits: z.array(deposit.extend({ index: uint64 })),
  withdrawals: z.array(
    z.object({ source_address: address, validator_pubkey: pubkey, amount: uint64 }),
  ),
  consolidations: z.array(
    z.object({ source_address: address, source_pubkey: pubkey, target_pubkey: pubkey }),
  ),
  builder_deposits: z.array(deposit),
  builder_exits: z.array(z.object({ source_address: address, pubkey })),
});

export const envelope = z.object({
  payload,
  execution_requests: requests,
  builder_index: uint64,
  beacon_block_root: root,
  parent_beacon_block_root: root,
});

const listRoot = <T>(list: readonly T[], getFields: (item: T) => Buffer[]): Buffer =>
  progressiveListRoot(list.map((item) => containerRoot(...getFields(item))));

const payloadRoot = (value: z.infer<typeof payload>): Buffer =>
  progressiveContainerRoot(
    ...[value.parent_hash, value.fee_recipient, value.state_root, value.receipts_root].map(
      vectorRoot,
    ),
    ...[value.logs_bloom, value.prev_randao].map(vectorRoot),
    ...[value.block_number, value.gas_limit, value.gas_used, value.timestamp].map(uint64Root),
    byteListRoot(value.extra_data, extraDataBytes),
    uint256Root(value.base_fee_per_gas),
    vectorRoot(value.block_hash),
    progressiveListRoot(value.transactions.map(progressiveBytesRoot)),
    listRoot(value.withdrawals, (item) => [
      uint64Root(item.index),
      uint64Root(item.validator_index),
      vectorRoot(item.address),
      uint64Root(item.amount),
    ]),
    uint64Root(value.blob_gas_used),
    uint64Root(value.excess_blob_gas),
    progressiveBytesRoot(value.block_access_list),
    uint64Root(value.slot_number),
  );

const depositFields = (value: z.infer<typeof deposit>): Buffer[] => [
  vectorRoot(value.pubkey),
  vectorRoot(value.withdrawal_credentials),
  uint64Root(value.amount),
  vectorRoot(value.signature),
];

const requestsRoot = (value: z.infer<typeof requests>): Buffer =>
  progressiveContainerRoot(
    listRoot(value.deposits, (item) => [...depositFields(item), uint64Root(item.index)]),
    listRoot(value.withdrawals, (item) => [
      vectorRoot(item.source_address),
      vectorRoot(item.validator_pubkey),
      uint64Root(item.amount),
    ]),
    listRoot(value.consolidations, (item) =>
      [item.source_address, item.source_pubkey, item.target_pubkey].map(vectorRoot),
    ),
    listRoot(value.builder_deposits, depositFields),
    listRoot(value.builder_exits, (item) => [item.source_address, item.pubkey].map(vectorRoot)),
  );

export const envelopeRoot = (value: z.infer<typeof envelope>): Buffer =>
  progressiveContainerRoot(
    payloadRoot(value.payload),
    requestsRoot(value.execution_requests),
    uint64Root(value.builder_index),
    vectorRoot(value.beacon_block_root),
    vectorRoot(value.parent_beacon_block_root),
  );
