import * as z from 'zod';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { durationMs } from '../../core/safety/time.ts';
import { parseJsonResponse, joinUrl } from '../http.ts';
import { fetchJson, type Endpoint } from '../round-cache.ts';

/**
 * The parts of the beacon node API (ethereum/beacon-APIs) that Baton uses. Responses are parsed
 * strictly.
 */

const count = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number);
const root = z.string().regex(/^0x[0-9a-fA-F]{64}$/);
const bits = z.string().regex(/^0x([0-9a-fA-F]{2}){1,20000}$/);

const syncing = z.object({
  data: z.object({
    head_slot: count,
    sync_distance: count,
    is_syncing: z.boolean(),
    is_optimistic: z.boolean().optional(),
    el_offline: z.boolean().optional(),
  }),
});
const genesis = z.object({ data: z.object({ genesis_validators_root: root }) });
const forkVersion = z.object({
  data: z.object({ genesis_fork_version: z.string().regex(/^0x[0-9a-fA-F]{8}$/) }),
});
const spec = z.object({
  data: z.object({ CAPELLA_FORK_VERSION: z.string().regex(/^0x[0-9a-fA-F]{8}$/) }),
});
const checkpoints = z.object({ data: z.object({ finalized: z.object({ epoch: count }) }) });
const validators = z.object({
  data: z
    .array(
      z.object({
        index: count,
        status: z.string().max(50),
        validator: z.object({ pubkey: z.string().max(100), slashed: z.boolean() }),
      }),
    )
    .max(1_000),
});
const duties = z.object({
  data: z
    .array(
      z.object({
        validator_index: count,
        committee_index: count,
        validator_committee_index: count,
        slot: count,
      }),
    )
    .max(10_000),
});
const vote = z.object({
  aggregation_bits: bits,
  committee_bits: bits.optional(),
  data: z.object({ slot: count, index: count }),
});
const block = z.object({
  data: z.object({
    message: z.object({
      slot: count,
      proposer_index: count,
      body: z.object({ attestations: z.array(vote).max(2_000) }),
    }),
  }),
});
const committees = z.object({
  data: z
    .array(
      z.object({ index: count, slot: count, validators: z.array(z.string().max(20)).max(10_000) }),
    )
    .max(100),
});
const liveness = z.object({
  data: z.array(z.object({ index: count, is_live: z.boolean() })).max(10_000),
});

export interface Sync {
  /** Slot of the latest block. */
  readonly headSlot: number;
  /** The current slot by this node's clock. Duties belong to it, whether or not it has a block. */
  readonly nowSlot: number;
  readonly synced: boolean;
}
export type AttesterDuty = z.infer<typeof duties>['data'][number];
export type BeaconBlock = z.infer<typeof block>['data']['message'];
export type BeaconVote = z.infer<typeof vote>;
export type Validator = z.infer<typeof validators>['data'][number];

const limits = { requestMs: durationMs(4_000), maxBytes: 8_000_000 };

/** Fetches and parses once per vantage and round. */
const fetchCached = <S extends z.ZodType>(
  endpoint: Endpoint,
  path: string,
  schema: S,
): Promise<z.output<S>> =>
  endpoint.cache.once(path, async () => schema.parse(await fetchJson(endpoint, path)));

/** Sends an uncached request. */
const send = (
  { url, signal, request }: Endpoint,
  path: string,
  body?: unknown,
): Promise<{ status: number; text: string }> =>
  request(joinUrl(url, path), { limits, ...(body === undefined ? {} : { body }) }, signal);

export const beacon = {
  /** @throws Error on any failure, as do the other queries. */
  sync: async (endpoint: Endpoint): Promise<Sync> => {
    const { data } = await fetchCached(endpoint, '/eth/v1/node/syncing', syncing);
    const synced = !data.is_syncing && data.is_optimistic !== true && data.el_offline !== true;
    return { headSlot: data.head_slot, nowSlot: data.head_slot + data.sync_distance, synced };
  },
  /** True only for status 200. A syncing node returns 206. */
  healthy: async (endpoint: Endpoint): Promise<boolean> =>
    (await endpoint.cache.once('health', () => send(endpoint, '/eth/v1/node/health'))).status ===
    200,
  genesisRoot: async (endpoint: Endpoint): Promise<string> =>
    (
      await fetchCached(endpoint, '/eth/v1/beacon/genesis', genesis)
    ).data.genesis_validators_root.toLowerCase(),
  genesisForkVersion: async (endpoint: Endpoint): Promise<string> =>
    forkVersion.parse(await fetchJson(endpoint, '/eth/v1/beacon/genesis')).data
      .genesis_fork_version,
  capellaForkVersion: async (endpoint: Endpoint): Promise<string> =>
    spec.parse(await fetchJson(endpoint, '/eth/v1/config/spec')).data.CAPELLA_FORK_VERSION,
  finalizedEpoch: async (endpoint: Endpoint): Promise<number> =>
    (await fetchCached(endpoint, '/eth/v1/beacon/states/head/finality_checkpoints', checkpoints))
      .data.finalized.epoch,
  validators: async (endpoint: Endpoint, keys: readonly string[]): Promise<Validator[]> => {
    const path = `/eth/v1/beacon/states/head/validators?${keys.map((key) => `id=${key}`).join('&')}`;
    const { data } = validators.parse(await fetchJson(endpoint, path));
    return data.filter(({ validator }) => keys.includes(validator.pubkey.toLowerCase()));
  },
  duties: async (
    endpoint: Endpoint,
    query: { epoch: number; indices: readonly number[] },
  ): Promise<AttesterDuty[]> => {
    const response = duties.parse(
      parseJsonResponse(
        await send(
          endpoint,
          `/eth/v1/validator/duties/attester/${query.epoch}`,
          query.indices.map(String),
        ),
      ),
    );
    return response.data.filter((duty) => query.indices.includes(duty.validator_index));
  },
  /** The block of a slot; null if the slot is empty. */
  block: (endpoint: Endpoint, slot: number): Promise<BeaconBlock | null> =>
    endpoint.cache.once(`block ${slot}`, async () => {
      const reply = await send(endpoint, `/eth/v2/beacon/blocks/${slot}`);
      if (reply.status === 404) return null;
      const { message } = block.parse(parseJsonResponse(reply)).data;
      if (message.slot !== slot) throw new Error(`asked for block ${slot}, got ${message.slot}`);
      return message;
    }),
  /**
   * The sizes of a slot's committees, by index. Without `epoch`, nodes respond for the head's
   * epoch.
   */
  committeeSizes: async (
    endpoint: Endpoint,
    slot: number,
    epoch: number,
  ): Promise<ReadonlyMap<number, number>> => {
    const { data } = await fetchCached(
      endpoint,
      `/eth/v1/beacon/states/head/committees?slot=${slot}&epoch=${epoch}`,
      committees,
    );
    return new Map(
      data
        .filter((committee) => committee.slot === slot)
        .map((committee) => [committee.index, committee.validators.length]),
    );
  },
  /**
   * Whether the node has seen any of these validators live in the epoch, by any route. Best effort:
   * null if the request fails.
   */
  live: async (
    endpoint: Endpoint,
    query: { epoch: number; indices: readonly number[] },
  ): Promise<boolean | null> => {
    try {
      const reply = await send(
        endpoint,
        `/eth/v1/validator/liveness/${query.epoch}`,
        query.indices.map(String),
      );
      return liveness
        .parse(parseJsonResponse(reply))
        .data.some((entry) => entry.is_live && query.indices.includes(entry.index));
    } catch (error) {
      logFailure('Reading validator liveness', error);
      return null;
    }
  },
};

/** Reads one bit of an SSZ bit list or bit vector. */
export const isBitSet = (hex: string, index: number): boolean =>
  ((Number.parseInt(hex.slice(2 + (index >> 3) * 2, 4 + (index >> 3) * 2), 16) >> (index & 7)) &
    1) ===
  1;
