import { createServer, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { chainRoot } from './ethereum.ts';

/**
 * A fake beacon node that can respond correctly, not at all, or with garbage. Responses have
 * Prysm's shapes. Test validator n is the only voter in slot n of each 8-slot epoch. Each slot has
 * two committees, and the validator is the third member of the second.
 */

/** test/system/ethereum/fakes.test.ts compares this fake with a recording of this client. */
export const recordedBeaconVersion = 'Prysm v7.1.2';

export type RecordedReplies = Record<string, { status: number; body: unknown }>;

export const getReplyKey = ({ pathname, search }: URL, body: unknown): string =>
  `${body === undefined ? 'GET' : 'POST'} ${pathname}${search}`;

/** Responds from a recording. */
export const replay =
  (replies: RecordedReplies): HttpRequest =>
  async (url, { body }) => {
    const reply = replies[getReplyKey(url, body)] ?? { status: 500, body: 'not recorded' };
    return { status: reply.status, text: JSON.stringify(reply.body) };
  };

export interface BeaconState {
  head: number;
  /** The number of slots since the head. */
  behind: number;
  /**
   * For a test whose clock matches the chain's. The node then has a whole specification with slots
   * of 12 s, and reports no sync distance, as a synced Teku or Lodestar does.
   */
  genesisSeconds?: number;
  syncing: boolean;
  optimistic: boolean;
  health: number;
  chain: string;
  finalized: number;
  /** By default the finalized epoch. */
  justified?: number;
  readonly slotsPerEpoch: number;
  /** Public keys by index. */
  readonly keys: Map<number, string>;
  readonly slashed: Set<number>;
  readonly exited: Set<number>;
  /** Slots whose vote was included in the next block. */
  readonly voted: Set<number>;
  /** Slots in which a test validator proposed the block. */
  readonly proposed: Set<number>;
  readonly empty: Set<number>;
  /** Whether to use the formats of the Electra fork. */
  electra: boolean;
  live: boolean | null;
  broken: string | null;
  answer: ((response: ServerResponse) => void) | null;
}

export const slotsPerEpoch = 8;

export const makeBeaconState = (): BeaconState => ({
  head: 40,
  behind: 0,
  syncing: false,
  optimistic: false,
  health: 200,
  chain: chainRoot,
  finalized: 3,
  slotsPerEpoch,
  keys: new Map(),
  slashed: new Set(),
  exited: new Set(),
  voted: new Set(),
  proposed: new Set(),
  empty: new Set(),
  electra: false,
  live: false,
  broken: null,
  answer: null,
});

const root = `0x${'01'.repeat(32)}`;
const seat = { committee: 1, sizes: [5, 4], member: 2 };

/** An SSZ bitlist with these positions set, followed by the length marker. */
const bitlist = (length: number, set: readonly number[]): string => {
  const bytes = Buffer.alloc(Math.floor(length / 8) + 1);
  for (const at of [...set, length]) bytes[at >> 3] = (bytes[at >> 3] ?? 0) | (1 << (at & 7));
  return `0x${bytes.toString('hex')}`;
};

const buildVote = (world: BeaconState, slot: number): unknown => {
  const set = world.voted.has(slot);
  const [first = 0, second = 0] = seat.sizes;
  const data = {
    slot: String(slot),
    index: world.electra ? '0' : String(seat.committee),
    beacon_block_root: root,
  };
  if (!world.electra) {
    return { aggregation_bits: bitlist(second, set ? [seat.member] : [0]), data, signature: root };
  }
  return {
    aggregation_bits: bitlist(first + second, set ? [first + seat.member] : [seat.member]),
    committee_bits: '0x0300000000000000',
    data,
    signature: root,
  };
};

const buildBlock = (world: BeaconState, slot: number): unknown => ({
  version: world.electra ? 'electra' : 'bellatrix',
  data: {
    message: {
      slot: String(slot),
      proposer_index: world.proposed.has(slot) ? String([...world.keys.keys()][0]) : '999',
      parent_root: root,
      state_root: root,
      body: { randao_reveal: root, attestations: slot === 0 ? [] : [buildVote(world, slot - 1)] },
    },
    signature: root,
  },
});

const buildValidators = (world: BeaconState, ids: readonly string[]): unknown =>
  [...world.keys]
    .filter(([, key]) => ids.includes(key))
    .map(([index, key]) => ({
      index: String(index),
      balance: '32000000000',
      status: world.exited.has(index)
        ? 'exited_unslashed'
        : world.slashed.has(index)
          ? 'active_slashed'
          : 'active_ongoing',
      validator: {
        pubkey: key,
        effective_balance: '32000000000',
        slashed: world.slashed.has(index),
        activation_epoch: '0',
        withdrawable_epoch: world.slashed.has(index) ? '8192' : '18446744073709551615',
      },
    }));

const buildDuties = (world: BeaconState, epoch: number, indices: readonly string[]): unknown =>
  [...world.keys]
    .filter(([index]) => indices.includes(String(index)))
    .map(([index, key]) => ({
      pubkey: key,
      validator_index: String(index),
      committee_index: String(seat.committee),
      committee_length: String(seat.sizes[seat.committee]),
      committees_at_slot: '2',
      validator_committee_index: String(seat.member),
      slot: String(epoch * world.slotsPerEpoch + (index % world.slotsPerEpoch)),
    }));

const members = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at));

const buildSpec = (world: BeaconState): object => ({
  CAPELLA_FORK_VERSION: '0x03000001',
  ...(world.genesisSeconds !== undefined && {
    SLOTS_PER_EPOCH: String(world.slotsPerEpoch),
    SECONDS_PER_SLOT: '12',
    EPOCHS_PER_SLASHINGS_VECTOR: '64',
    EPOCHS_PER_SYNC_COMMITTEE_PERIOD: '8',
    MIN_EPOCHS_TO_INACTIVITY_PENALTY: '4',
  }),
});

/** Null for a 404. */
export const buildReply = (world: BeaconState, url: URL, body: string): unknown => {
  const { pathname: path, searchParams: query } = url;
  if (path === '/eth/v1/beacon/genesis') {
    return {
      data: {
        genesis_validators_root: world.chain,
        genesis_time: String(world.genesisSeconds ?? 1),
        genesis_fork_version: '0x00000001',
      },
    };
  }
  if (path === '/eth/v1/config/spec') return { data: buildSpec(world) };
  if (path === '/eth/v1/node/syncing') {
    return {
      data: {
        head_slot: String(world.head),
        sync_distance: String(world.genesisSeconds === undefined ? world.behind : 0),
        is_syncing: world.syncing,
        is_optimistic: world.optimistic,
      },
    };
  }
  if (path.endsWith('/finality_checkpoints')) {
    const checkpoint = { epoch: String(world.finalized), root };
    const justified = { epoch: String(world.justified ?? world.finalized), root };
    return { data: { current_justified: justified, finalized: checkpoint } };
  }
  if (path.endsWith('/states/head/validators')) {
    const ids = body === '' ? query.getAll('id') : (JSON.parse(body) as { ids: string[] }).ids;
    return { data: buildValidators(world, ids) };
  }
  if (path.endsWith('/states/head/committees')) {
    const slot = query.get('slot') ?? '';
    const epoch = Number(query.get('epoch') ?? Math.floor(world.head / world.slotsPerEpoch));
    if (epoch !== Math.floor(Number(slot) / world.slotsPerEpoch)) return null;
    return {
      data: seat.sizes.map((size, index) => ({
        index: String(index),
        slot,
        validators: members(size),
      })),
    };
  }
  const [, kind, number] = /(duties\/attester|blocks|liveness)\/(\d+)$/.exec(path) ?? [];
  if (kind === 'duties/attester') {
    const now = Math.floor((world.head + world.behind) / world.slotsPerEpoch);
    return Math.abs(Number(number) - now) > 1
      ? null
      : {
          dependent_root: root,
          data: buildDuties(world, Number(number), JSON.parse(body) as string[]),
        };
  }
  if (kind === 'blocks') {
    return Number(number) > world.head || world.empty.has(Number(number))
      ? null
      : buildBlock(world, Number(number));
  }
  if (kind === 'liveness' && world.live !== null) {
    return {
      data: (JSON.parse(body) as string[]).map((index) => ({ index, is_live: world.live })),
    };
  }
  return null;
};

/** @returns the server's URL, and a function that stops it. */
export const serveBeacon = async (
  world: BeaconState,
): Promise<{ url: string; close: () => Promise<void> }> => {
  const server = createServer((request, response) => {
    if (world.answer) {
      world.answer(response);
      return;
    }
    const respond = (body: string): void => {
      const url = new URL(request.url ?? '/', 'http://x');
      if (url.pathname === '/eth/v1/node/health') {
        response.writeHead(world.health).end();
        return;
      }
      const reply =
        world.broken !== null && url.pathname.includes(world.broken)
          ? { data: 'nonsense' }
          : buildReply(world, url, body);
      const status = reply === null ? 404 : 200;
      response
        .writeHead(status, { 'content-type': 'application/json' })
        .end(JSON.stringify(reply ?? { code: 404, message: 'not found' }));
    };
    text(request).then(respond, () => response.destroy());
  });
  return { url: await listen(server), close: () => closeServer(server) };
};
