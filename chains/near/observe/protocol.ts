import * as z from 'zod';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import type { WorkKind } from './validators.ts';

/** The rules by which NEAR removes and pays validators. They can change with each epoch. */

export interface Protocol {
  readonly epochLength: number;
  /** The share of each kind of work below which a validator is kicked out. */
  readonly kickout: Readonly<Record<WorkKind, number>>;
  /** Rewards begin at this online ratio. */
  readonly minOnline: number;
  /** Rewards are paid in full from this online ratio. */
  readonly maxOnline: number;
}

const percent = z.number().int().min(0).max(100);
const ratio = z
  .tuple([z.number().min(0), z.number().positive()])
  .transform(([numerator, denominator]) => +(numerator / denominator).toFixed(4));
const response = z.object({
  epoch_length: z.number().int().positive(),
  block_producer_kickout_threshold: percent,
  chunk_producer_kickout_threshold: percent,
  chunk_validator_only_kickout_threshold: percent,
  online_min_threshold: ratio,
  online_max_threshold: ratio,
});

export const fetchProtocol = async (endpoint: Endpoint): Promise<Protocol> => {
  const query = { method: 'EXPERIMENTAL_protocol_config', params: { finality: 'optimistic' } };
  const config = response.parse(await cachedRpc(endpoint)(endpoint.url, query, endpoint.signal));
  return {
    epochLength: config.epoch_length,
    kickout: {
      block: config.block_producer_kickout_threshold / 100,
      chunk: config.chunk_producer_kickout_threshold / 100,
      endorsement: config.chunk_validator_only_kickout_threshold / 100,
    },
    minOnline: config.online_min_threshold,
    maxOnline: config.online_max_threshold,
  };
};

export const encodeProtocol = ({ epochLength, kickout, minOnline, maxOnline }: Protocol): string =>
  [epochLength, kickout.block, kickout.chunk, kickout.endorsement, minOnline, maxOnline].join();

export const decodeProtocol = (numbers: readonly number[]): Protocol | undefined => {
  const [epochLength, block = 0, chunk = 0, endorsement = 0, minOnline = 0, maxOnline = 1] =
    numbers;
  if (epochLength === undefined) return undefined;
  return { epochLength, kickout: { block, chunk, endorsement }, minOnline, maxOnline };
};
