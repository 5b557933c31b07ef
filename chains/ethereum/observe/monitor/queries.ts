import * as z from 'zod';
import { parseJsonResponse } from '../../../shared/rpc/http.ts';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { count, fetchCached, namePath, root, send } from '../../protocol/beacon.ts';

/** The queries of duty health and planned moves. All validators of a chain share the responses. */

const proposers = z.object({
  data: z.array(z.object({ validator_index: count, slot: count })).max(1_024),
});
export type ProposerDuty = z.infer<typeof proposers>['data'][number];

const header = z.object({
  data: z.object({ header: z.object({ message: z.object({ slot: count, parent_root: root }) }) }),
});
type Header = z.infer<typeof header>['data']['header']['message'];

const syncCommittee = z.object({ data: z.object({ validators: z.array(count).max(4_096) }) });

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
