import * as z from 'zod';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { RpcRefused, type RpcCall } from '../rpc.ts';

/** Typed queries to a NEAR RPC. Each throws if the response cannot be parsed. */

const height = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const count = height.prefault(0);

const status = z.looseObject({
  chain_id: z.string().max(100),
  sync_info: z.looseObject({ latest_block_height: height, syncing: z.boolean() }),
  validator_account_id: z.string().max(64).nullish(),
  validator_public_key: z.string().max(100).nullish(),
});
export type Status = z.infer<typeof status>;

/** Parses the result of JSON-RPC `status` or of GET /status. */
export const parseStatus = (value: unknown): Status => status.parse(value);

export const fetchStatus = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<Status> => parseStatus(await call(url, { method: 'status', params: [] }, signal));

const validator = z.looseObject({
  account_id: z.string(),
  is_slashed: z.boolean().prefault(false),
  num_produced_blocks: count,
  num_expected_blocks: count,
  num_produced_chunks: count,
  num_expected_chunks: count,
  num_produced_endorsements: count,
  num_expected_endorsements: count,
});
const kickout = z.looseObject({
  account_id: z.string(),
  reason: z.union([z.string().max(100), z.record(z.string().max(100), z.unknown())]),
});
const validators = z.looseObject({
  current_validators: z.array(validator).max(10_000),
  epoch_start_height: height,
  prev_epoch_kickout: z.array(kickout).max(10_000).prefault([]),
});

/** Blocks, chunks and endorsements of the current epoch. */
export interface Work {
  readonly epochStart: number;
  readonly produced: number;
  readonly expected: number;
  readonly slashed: boolean;
}

/**
 * An account that is not a current validator. `kickedOut` is nearcore's reason for removing it in
 * the last epoch, or null.
 */
export interface Inactive {
  readonly kickedOut: string | null;
}

const getKickoutName = (reason: string | object | undefined): string | null => {
  if (reason === undefined) return null;
  return typeof reason === 'string' ? reason : (Object.keys(reason)[0] ?? '');
};

/** The account's work in this epoch, or why it is not a current validator. */
export const fetchWork = async (
  call: RpcCall,
  query: { url: string; account: string },
  signal: AbortSignal,
): Promise<Work | Inactive> => {
  const reply = validators.parse(
    await call(query.url, { method: 'validators', params: [null] }, signal),
  );
  const { current_validators: current, epoch_start_height: epochStart } = reply;
  const matches = current.filter(({ account_id: account }) => account === query.account);
  if (matches.length > 1) throw new Error(`${query.account} is named ${matches.length} times`);
  const [entry] = matches;
  if (entry === undefined) {
    const reason = reply.prev_epoch_kickout.find(
      ({ account_id: account }) => account === query.account,
    )?.reason;
    return { kickedOut: getKickoutName(reason) };
  }
  const produced =
    entry.num_produced_blocks + entry.num_produced_chunks + entry.num_produced_endorsements;
  const expected =
    entry.num_expected_blocks + entry.num_expected_chunks + entry.num_expected_endorsements;
  return { epochStart, produced, expected, slashed: entry.is_slashed };
};

const stakes = z.looseObject({
  current_validators: z
    .array(z.looseObject({ account_id: z.string(), stake: z.string().regex(/^\d{1,40}$/) }))
    .max(10_000),
});

/** The account's share of this epoch's stake. */
export const fetchStakeShare = async (
  call: RpcCall,
  query: { url: string; account: string },
  signal: AbortSignal,
): Promise<number> => {
  const { current_validators: current } = stakes.parse(
    await call(query.url, { method: 'validators', params: [null] }, signal),
  );
  const own = current.find(({ account_id: account }) => account === query.account)?.stake ?? 0;
  return Number(own) / current.reduce((sum, { stake }) => sum + Number(stake), 0);
};

const block = z.looseObject({
  author: z.string(),
  header: z.looseObject({ height }),
  chunks: z
    .array(z.looseObject({ chunk_hash: z.string().max(100), height_included: height }))
    .max(1_000),
});
const chunk = z.looseObject({ author: z.string() });

/**
 * The authors of the block and new chunks at this height. A height may have no block. `whole` is
 * false if an author could not be read.
 */
export const fetchAuthors = async (
  call: RpcCall,
  query: { url: string; height: number },
  signal: AbortSignal,
): Promise<{ authors: string[]; whole: boolean }> => {
  let header: z.infer<typeof block>;
  try {
    header = block.parse(
      await call(query.url, { method: 'block', params: { block_id: query.height } }, signal),
    );
  } catch (error) {
    if (error instanceof RpcRefused) return { authors: [], whole: false };
    throw error;
  }
  if (header.header.height !== query.height) {
    throw new Error(`asked for block ${query.height}, got ${header.header.height}`);
  }
  const newChunks = header.chunks.filter(
    ({ height_included: included }) => included === query.height,
  );
  const chunks = await Promise.all(
    newChunks.map(async ({ chunk_hash: hash }) => {
      try {
        return chunk.parse(
          await call(query.url, { method: 'chunk', params: { chunk_id: hash } }, signal),
        ).author;
      } catch (error) {
        logFailure('Reading a chunk', error);
        return null;
      }
    }),
  );
  return {
    authors: [header.author, ...chunks.filter((author) => author !== null)],
    whole: !chunks.includes(null),
  };
};
