import * as z from 'zod';
import { parseJsonResponse } from '../../../shared/rpc/http.ts';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { count, fetchCached, namePath, root, send } from '../../protocol/beacon.ts';

/** The queries of duty health and planned moves. All validators of a chain share the responses. */

const positive = count.pipe(z.number().min(1));
const spec = z.object({
  data: z
    .object({
      SLOTS_PER_EPOCH: positive,
      SECONDS_PER_SLOT: positive.optional(),
      SLOT_DURATION_MS: positive.optional(),
      EPOCHS_PER_SLASHINGS_VECTOR: positive,
      EPOCHS_PER_SYNC_COMMITTEE_PERIOD: positive,
      MIN_EPOCHS_TO_INACTIVITY_PENALTY: positive,
    })
    .transform((data) => ({
      slotsPerEpoch: data.SLOTS_PER_EPOCH,
      slotMs: data.SLOT_DURATION_MS ?? (data.SECONDS_PER_SLOT ?? 0) * 1_000,
      /** How long after its slashing a key can be withdrawn. */
      slashingEpochs: data.EPOCHS_PER_SLASHINGS_VECTOR,
      syncPeriodEpochs: data.EPOCHS_PER_SYNC_COMMITTEE_PERIOD,
      /** The inactivity leak begins when finality lags by more than this. */
      leakEpochs: data.MIN_EPOCHS_TO_INACTIVITY_PENALTY,
    }))
    .refine(({ slotMs }) => slotMs > 0, 'expected the duration of a slot'),
});
export type Spec = z.output<typeof spec>['data'];

const proposers = z.object({
  data: z.array(z.object({ validator_index: count, slot: count })).max(1_024),
});
export type ProposerDuty = z.infer<typeof proposers>['data'][number];

const header = z.object({
  data: z.object({ header: z.object({ message: z.object({ slot: count, parent_root: root }) }) }),
});
type Header = z.infer<typeof header>['data']['header']['message'];

const syncCommittee = z.object({ data: z.object({ validators: z.array(count).max(4_096) }) });

export const fetchSpec = async (endpoint: Endpoint): Promise<Spec> =>
  (await fetchCached(endpoint, '/eth/v1/config/spec', spec)).data;

/** Version 1 is deprecated, but Prysm 7.1.2 has no other. */
export const fetchProposers = (endpoint: Endpoint, epoch: number): Promise<ProposerDuty[]> =>
  endpoint.cache.once(`proposers ${epoch}`, () => {
    const path = `validator/duties/proposer/${epoch}`;
    return namePath(`/eth/v1/${path}`, async () => {
      const first = await send(endpoint, `/eth/v1/${path}`);
      const isRemoved = first.status === 404 || first.status === 410;
      const reply = isRemoved ? await send(endpoint, `/eth/v2/${path}`) : first;
      return proposers.parse(parseJsonResponse(reply)).data;
    });
  });

/** @param id a slot or a block root. @returns null if the node has no such block. */
export const fetchHeader = (endpoint: Endpoint, id: number | string): Promise<Header | null> =>
  endpoint.cache.once(`header ${id}`, () => {
    const path = `/eth/v1/beacon/headers/${id}`;
    return namePath(path, async () => {
      const reply = await send(endpoint, path);
      return reply.status === 404
        ? null
        : header.parse(parseJsonResponse(reply)).data.header.message;
    });
  });

/**
 * The index of each seat's validator. Unlike a request for sync duties, this one does not make the
 * node subscribe to the keys' subnets.
 * @param epoch in this period or the next. The default is the head's.
 */
export const fetchSyncCommittee = async (endpoint: Endpoint, epoch?: number): Promise<number[]> => {
  const query = epoch === undefined ? '' : `?epoch=${epoch}`;
  const path = `/eth/v1/beacon/states/head/sync_committees${query}`;
  return (await fetchCached(endpoint, path, syncCommittee)).data.validators;
};
