import { fromBufferToBase58 } from '@polkadot-api/substrate-bindings';
import * as z from 'zod';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { BatonError } from '../../../core/errors.ts';
import { truncate } from '../../../core/parse.ts';
import { detectChain } from '../../shared/observe/lookup.ts';
import type { FoundValidator } from '../../interface/monitor.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { createRpc } from '../../shared/rpc/rpc.ts';
import { parseAccount } from '../protocol/address.ts';
import { ChainReader } from './chain-reader.ts';
import { readNextSession } from './next-session.ts';
import { fetchBlockHash } from '../protocol/node-rpc.ts';
import { fromHex } from '../protocol/scale.ts';
import { nextKeys, storageKey } from '../protocol/storage.ts';

const babeSlot = storageKey('Babe', 'CurrentSlot');
const genericPrefix = 42;
const properties = z.object({ ss58Format: z.number().int().min(0).max(16_383) });
const maxCandidates = 3;
/** Fewer characters in common are chance. */
const minSimilarity = 4;
/** Enough to recognize, and too little to disclose a seed that was pasted by mistake. */
const shownLength = 12;

/** How many characters two addresses have in common at their start and end. */
const measureSimilarity = (left: string, right: string): number => {
  const length = Math.min(left.length, right.length);
  let start = 0;
  while (start < length && left[start] === right[start]) start += 1;
  let end = 0;
  while (start + end < length && left.at(-1 - end) === right.at(-1 - end)) end += 1;
  return start + end;
};

/** Explorers shorten an address to its start and end, and a typo leaves both. */
const listClosestAddresses = async (
  endpoint: Endpoint,
  text: string,
  stashes: ReadonlySet<string>,
): Promise<string[]> => {
  const query = { method: 'system_properties', params: [] };
  const response = await cachedRpc(endpoint)(endpoint.url, query, endpoint.signal).catch(
    logAndReturn("Reading the chain's address format", null),
  );
  const encode = fromBufferToBase58(
    properties.safeParse(response).data?.ss58Format ?? genericPrefix,
  );
  return [...stashes]
    .map((stash) => (text.startsWith('0x') ? stash : encode(Uint8Array.from(fromHex(stash)))))
    .map((address) => ({ address, similarity: measureSimilarity(address, text) }))
    .filter(({ similarity }) => similarity >= minSimilarity + (text.startsWith('0x') ? 2 : 0))
    .sort((left, right) => right.similarity - left.similarity)
    .slice(0, maxCandidates)
    .map(({ address }) => address);
};

/** The stash that has these session keys in the next session: all of them, or one. */
const findKeyOwner = (next: ReadonlyMap<string, string>, text: string): string | undefined => {
  if (!/^(0x)?[0-9a-f]{64,}$/i.test(text)) return undefined;
  const key = text.replace(/^0x/i, '').toLowerCase();
  const owners = [...next].filter(([, keys]) => keys.includes(key));
  return owners.length === 1 ? owners[0]?.[0] : undefined;
};

/** Accepts the stash as SS58 or hex, an explorer's link to it, or its session keys. */
export const findValidator = async (
  endpoint: Endpoint,
  query: string,
): Promise<FoundValidator | null> => {
  const genesisHash = await detectChain(endpoint, ({ url, request, signal }) =>
    fetchBlockHash(createRpc(request), { url, height: 0 }, signal),
  );
  if (genesisHash === null) return null;
  const reader = new ChainReader(endpoint);
  const { hash } = await reader.readHead(genesisHash);
  if ((await reader.readStorage(babeSlot, hash)) === null) {
    throw new BatonError(
      'InputInvalid',
      'the endpoint serves a chain without BABE, such as Asset Hub or another parachain',
      {
        field: '--rpc',
        fix: 'Give the RPC URL of the relay chain, where validators sign.',
      },
    );
  }
  const found = (stash: string): FoundValidator => ({
    chain: { kind: 'polkadot', genesisHash, stash },
  });
  const text = /^https?:\/\/[^?#]*\/(\w+)\/?([?#].*)?$/.exec(query.trim())?.[1] ?? query.trim();
  const account = parseAccount(text);
  const { validators } = await reader.readSession(hash);
  // A stash that waits to be elected has only its session keys on the relay chain.
  if (
    account !== null &&
    (validators.includes(account) || (await reader.readStorage(nextKeys(account), hash)) !== null)
  ) {
    return found(account);
  }
  const next = await readNextSession(reader, hash);
  const stash = account !== null && next.has(account) ? account : findKeyOwner(next, text);
  if (stash !== undefined) return found(stash);
  const closest = await listClosestAddresses(
    endpoint,
    text,
    new Set([...validators, ...next.keys()]),
  );
  const cause =
    account === null
      ? "is neither a valid address nor an elected validator's session keys"
      : 'is not in the active set of this chain, and has no session keys';
  const candidates = closest.length === 0 ? '' : `. Closest: ${closest.join(', ')}`;
  throw new BatonError('InputInvalid', `${truncate(text, shownLength)} ${cause}${candidates}`, {
    fix: "Give the validator's stash address, not its proxy. Names are on the People chain, which Baton does not read.",
  });
};
