import * as z from 'zod';
import { durationMs } from '../../core/safety/time.ts';
import { getJson, parseJsonResponse, joinUrl, request } from '../http.ts';
import type { Endpoint } from '../round-cache.ts';

/**
 * A beacon node's API (ethereum/beacon-APIs), as much of it as is asked. What comes back is parsed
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
  /** Slot of the newest block. */
  readonly headSlot: number;
  /** The slot of now, by this node's clock: duties are of it, with or without a block. */
  readonly nowSlot: number;
  readonly synced: boolean;
}
export type AttesterDuty = z.infer<typeof duties>['data'][number];
export type BeaconBlock = z.infer<typeof block>['data']['message'];
export type BeaconVote = z.infer<typeof vote>;
export type Validator = z.infer<typeof validators>['data'][number];

const limits = { requestMs: durationMs(4_000), maxBytes: 8_000_000 };

/** Parsed, and asked once of each place in a round. */
const told = <S extends z.ZodType>(
  { url, signal, cache: answers }: Endpoint,
  path: string,
  schema: S,
): Promise<z.output<S>> =>
  answers.once(path, async () => schema.parse(await getJson(url, path, signal)));

/** What is of these keys alone. */
const ask = (
  { url, signal }: Endpoint,
  path: string,
  body?: unknown,
): Promise<{ status: number; text: string }> =>
  request(joinUrl(url, path), { limits, ...(body === undefined ? {} : { body }) }, signal);

export const beacon = {
  /** @throws Error on trouble of any kind, like all of these. */
  sync: async (at: Endpoint): Promise<Sync> => {
    const { data } = await told(at, '/eth/v1/node/syncing', syncing);
    const synced = !data.is_syncing && data.is_optimistic !== true && data.el_offline !== true;
    return { headSlot: data.head_slot, nowSlot: data.head_slot + data.sync_distance, synced };
  },
  /** True only when it says that it is well; 206 is a node that syncs. */
  healthy: async (at: Endpoint): Promise<boolean> =>
    (await at.cache.once('health', () => ask(at, '/eth/v1/node/health'))).status === 200,
  genesisRoot: async (at: Endpoint): Promise<string> =>
    (await told(at, '/eth/v1/beacon/genesis', genesis)).data.genesis_validators_root.toLowerCase(),
  genesisForkVersion: async ({ url, signal }: Endpoint): Promise<string> =>
    forkVersion.parse(await getJson(url, '/eth/v1/beacon/genesis', signal)).data
      .genesis_fork_version,
  capellaForkVersion: async ({ url, signal }: Endpoint): Promise<string> =>
    spec.parse(await getJson(url, '/eth/v1/config/spec', signal)).data.CAPELLA_FORK_VERSION,
  finalizedEpoch: async (at: Endpoint): Promise<number> =>
    (await told(at, '/eth/v1/beacon/states/head/finality_checkpoints', checkpoints)).data.finalized
      .epoch,
  validators: async ({ url, signal }: Endpoint, keys: readonly string[]): Promise<Validator[]> => {
    const path = `/eth/v1/beacon/states/head/validators?${keys.map((key) => `id=${key}`).join('&')}`;
    const { data } = validators.parse(await getJson(url, path, signal));
    return data.filter(({ validator }) => keys.includes(validator.pubkey.toLowerCase()));
  },
  duties: async (
    at: Endpoint,
    of: { epoch: number; indices: readonly number[] },
  ): Promise<AttesterDuty[]> => {
    const found = duties.parse(
      parseJsonResponse(
        await ask(at, `/eth/v1/validator/duties/attester/${of.epoch}`, of.indices.map(String)),
      ),
    );
    return found.data.filter((one) => of.indices.includes(one.validator_index));
  },
  /** The block of a slot; null when it is empty. */
  block: (at: Endpoint, slot: number): Promise<BeaconBlock | null> =>
    at.cache.once(`block ${slot}`, async () => {
      const reply = await ask(at, `/eth/v2/beacon/blocks/${slot}`);
      if (reply.status === 404) return null;
      const { message } = block.parse(parseJsonResponse(reply)).data;
      if (message.slot !== slot) throw new Error(`asked for block ${slot}, got ${message.slot}`);
      return message;
    }),
  /**
   * Sizes of the committees of a slot, by their index. Without `epoch`, nodes answer for the
   * head's.
   */
  committeeSizes: async (
    at: Endpoint,
    slot: number,
    epoch: number,
  ): Promise<ReadonlyMap<number, number>> => {
    const { data } = await told(
      at,
      `/eth/v1/beacon/states/head/committees?slot=${slot}&epoch=${epoch}`,
      committees,
    );
    return new Map(
      data.filter((one) => one.slot === slot).map((one) => [one.index, one.validators.length]),
    );
  },
  /**
   * Whether the node has seen any of them at work in the epoch, on whatever way. Best effort: null
   * when it does not tell.
   */
  live: async (
    at: Endpoint,
    of: { epoch: number; indices: readonly number[] },
  ): Promise<boolean | null> => {
    try {
      const reply = await ask(at, `/eth/v1/validator/liveness/${of.epoch}`, of.indices.map(String));
      return liveness
        .parse(parseJsonResponse(reply))
        .data.some((one) => one.is_live && of.indices.includes(one.index));
    } catch {
      return null;
    }
  },
};

/** Whether bit `at` of a bit list or vector is set. */
export const bitAt = (hex: string, at: number): boolean =>
  ((Number.parseInt(hex.slice(2 + (at >> 3) * 2, 4 + (at >> 3) * 2), 16) >> (at & 7)) & 1) === 1;
