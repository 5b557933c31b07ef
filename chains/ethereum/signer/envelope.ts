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

/** Since Gloas, a proposer that builds its own block signs the execution payload apart from it. */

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

const listRoot = <T>(list: readonly T[], fieldsOf: (one: T) => Buffer[]): Buffer =>
  progressiveListRoot(list.map((one) => containerRoot(...fieldsOf(one))));

const payloadRoot = (of: z.infer<typeof payload>): Buffer =>
  progressiveContainerRoot(
    ...[of.parent_hash, of.fee_recipient, of.state_root, of.receipts_root].map(vectorRoot),
    ...[of.logs_bloom, of.prev_randao].map(vectorRoot),
    ...[of.block_number, of.gas_limit, of.gas_used, of.timestamp].map(uint64Root),
    byteListRoot(of.extra_data, extraDataBytes),
    uint256Root(of.base_fee_per_gas),
    vectorRoot(of.block_hash),
    progressiveListRoot(of.transactions.map(progressiveBytesRoot)),
    listRoot(of.withdrawals, (one) => [
      uint64Root(one.index),
      uint64Root(one.validator_index),
      vectorRoot(one.address),
      uint64Root(one.amount),
    ]),
    uint64Root(of.blob_gas_used),
    uint64Root(of.excess_blob_gas),
    progressiveBytesRoot(of.block_access_list),
    uint64Root(of.slot_number),
  );

const depositFields = (of: z.infer<typeof deposit>): Buffer[] => [
  vectorRoot(of.pubkey),
  vectorRoot(of.withdrawal_credentials),
  uint64Root(of.amount),
  vectorRoot(of.signature),
];

const requestsRoot = (of: z.infer<typeof requests>): Buffer =>
  progressiveContainerRoot(
    listRoot(of.deposits, (one) => [...depositFields(one), uint64Root(one.index)]),
    listRoot(of.withdrawals, (one) => [
      vectorRoot(one.source_address),
      vectorRoot(one.validator_pubkey),
      uint64Root(one.amount),
    ]),
    listRoot(of.consolidations, (one) =>
      [one.source_address, one.source_pubkey, one.target_pubkey].map(vectorRoot),
    ),
    listRoot(of.builder_deposits, depositFields),
    listRoot(of.builder_exits, (one) => [one.source_address, one.pubkey].map(vectorRoot)),
  );

export const envelopeRoot = (of: z.infer<typeof envelope>): Buffer =>
  progressiveContainerRoot(
    payloadRoot(of.payload),
    requestsRoot(of.execution_requests),
    uint64Root(of.builder_index),
    vectorRoot(of.beacon_block_root),
    vectorRoot(of.parent_beacon_block_root),
  );
