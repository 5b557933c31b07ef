import { u32 } from '@polkadot-api/substrate-bindings';
import * as z from 'zod';
import { durationMs } from '../../../core/safety/time.ts';
import type { HttpLimits } from '../../shared/rpc/http.ts';
import { createRpc } from '../../shared/rpc/rpc.ts';
import type { ChainReader, Session } from './chain-reader.ts';
import { accountBytes, fromHex, readAccount, readCompact, splitList } from '../protocol/scale.ts';
import { activeEra, decodeEra, decodeNumber, entryKey, storageKey } from '../protocol/storage.ts';

/**
 * Reads reward points. Where staking has moved to Asset Hub, the relay chain collects each session's
 * points before it sends them there. Other chains keep the points of the era.
 */

const clientMode = storageKey('StakingAhClient', 'Mode');
/** In this mode, which is the default, the pallet passes everything to the chain's own staking. */
const passiveMode = '0x00';
const sessionPoints = storageKey('StakingAhClient', 'ValidatorPoints');
const eraPoints = storageKey('Staking', 'ErasRewardPoints');
const validatorGroups = storageKey('ParaScheduler', 'ValidatorGroups');

/** The node reads one entry for each validator. */
const queryLimits: HttpLimits = { requestMs: durationMs(10_000), maxBytes: 2_000_000 };
const changeSets = z.array(
  z.object({ changes: z.array(z.tuple([z.string(), z.string().nullable()])) }),
);

interface PointsTable {
  readonly period: 'session' | 'era';
  readonly byStash: ReadonlyMap<string, number>;
}

export interface Points {
  readonly period: PointsTable['period'];
  readonly own: number;
  readonly average: number;
  /** The median of the others in its backing group. Null if it has none. */
  readonly group: number | null;
}

const readSessionPoints = async (
  { endpoint: { url, request, signal } }: ChainReader,
  hash: string,
  validators: readonly string[],
): Promise<PointsTable> => {
  const keys = validators.map((stash) => entryKey(sessionPoints, fromHex(stash)));
  const query = { method: 'state_queryStorageAt', params: [keys, hash] };
  const response = changeSets.parse(await createRpc(request, queryLimits)(url, query, signal));
  const entries = response
    .flatMap(({ changes }) => changes)
    .map(([key, value]) => [`0x${key.slice(-2 * accountBytes)}`, decodeNumber(value)] as const);
  // The node lists keys without a value too. Here a missing key must not count as no points.
  if (entries.length !== keys.length) {
    throw new Error(
      `the response has the points of ${entries.length} of ${keys.length} validators`,
    );
  }
  return { period: 'session', byStash: new Map(entries) };
};

const readEraPoints = async (reader: ChainReader, hash: string): Promise<PointsTable | null> => {
  const era = await reader.readStorage(activeEra, hash);
  if (era === null) return null;
  const key = entryKey(eraPoints, u32.enc(decodeEra(era)));
  // The total precedes the map.
  const bytes = fromHex((await reader.readStorage(key, hash)) ?? '0x0000000000').subarray(4);
  const entries = splitList(bytes, (width) => width === accountBytes + 4).map(
    (at) => [readAccount(bytes, at), bytes.readUInt32LE(at + accountBytes)] as const,
  );
  return { period: 'era', byStash: new Map(entries) };
};

/** Decodes `Vec<Vec<u32>>`. @throws Error if it is truncated. */
const decodeGroups = (hex: string): number[][] => {
  const bytes = fromHex(hex);
  const groups: number[][] = [];
  const count = readCompact(bytes);
  let offset = count.at;
  while (groups.length < count.value) {
    const { value: size, at } = readCompact(bytes, offset);
    offset = at + 4 * size;
    if (offset > bytes.length) throw new Error('the list of backing groups is truncated');
    groups.push(Array.from({ length: size }, (_, index) => bytes.readUInt32LE(at + 4 * index)));
  }
  return groups;
};

/** Null on a chain without staking. */
export const readPoints = async (
  reader: ChainReader,
  { hash, session, stash }: { hash: string; session: Session; stash: string },
): Promise<Points | null> => {
  const { validators, paraValidators } = session;
  const { cache } = reader.endpoint;
  const table = await cache.once(`points ${hash}`, async () =>
    ((await reader.readStorage(clientMode, hash)) ?? passiveMode) === passiveMode
      ? readEraPoints(reader, hash)
      : readSessionPoints(reader, hash, validators),
  );
  if (table === null) return null;
  const groups = await cache.once(`groups ${hash}`, async () =>
    decodeGroups((await reader.readStorage(validatorGroups, hash)) ?? '0x00'),
  );
  const getPoints = (account = ''): number => table.byStash.get(account) ?? 0;
  const index = paraValidators.indexOf(stash);
  const peers = (groups.find((group) => group.includes(index)) ?? [])
    .filter((member) => member !== index)
    .map((member) => getPoints(paraValidators[member]))
    .sort((left, right) => left - right);
  return {
    period: table.period,
    own: getPoints(stash),
    average: validators.reduce((sum, account) => sum + getPoints(account), 0) / validators.length,
    group: peers[Math.floor(peers.length / 2)] ?? null,
  };
};
