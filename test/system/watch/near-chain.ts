import { workKinds, type Tally, type WorkKind } from '../../../chains/near/observe/validators.ts';
import { formatBlock, toBlockHash } from './near-block.ts';
import { dayStartMs, type SimulatedNetwork } from './network.ts';
import {
  createBlockClock,
  draw,
  isWithin,
  respondToRpc,
  toAddress,
  type Period,
} from './rpc-network.ts';

/**
 * NEAR mainnet: 400 validators, of which 100 produce blocks and chunks, 9 shards, and epochs of
 * 43,200 blocks of 0.6 s. Kick-outs follow from the work done, by nearcore's rules.
 */

export const epochLength = 43_200;
const blockMs = 600;
const shards = 9;
const firstHeight = 180_000_000;
/** The day begins one hour into an epoch. */
const blocksBeforeDay = 6_000;
const maxBlocks = blocksBeforeDay + 150_000;
const ordinaryMisses = { block: 0.005, chunk: 0.01, endorsement: 0.02 };
/** A block does not wait for more than two thirds of the stake. */
const lateApprovals = 0.2;

export const getEpochStartMs = (epoch: number): number =>
  (epoch * epochLength - blocksBeforeDay) * blockMs;

export interface Outage extends Period {
  /** The share that is missed. */
  readonly share: number;
  readonly kinds?: readonly WorkKind[];
}

export interface Pool {
  readonly name: string;
  /** Of the producers' stake. 0 for a pool that only endorses. */
  readonly share: number;
  readonly outages?: readonly Outage[];
  readonly slashedFromMs?: number;
}

export interface NearScript {
  readonly pools: readonly Pool[];
  /** These affect every validator. */
  readonly incidents?: readonly Outage[];
  readonly halt?: Period;
  /** The other pools have pinged, as most do in each epoch. That adds a quarter to the response. */
  readonly hasProposals?: boolean;
  /** In percent. */
  readonly kickout?: Readonly<Record<WorkKind, number>>;
}

export const toAccount = (name: string): string => `${name}.poolv1.near`;

/** Duties in each block. Every validator endorses at least one shard. */
const getRate = (share: number, kind: WorkKind): number =>
  ({ block: share, chunk: share * shards, endorsement: Math.min(shards, 1 + share * 400) })[kind];

type Work = Readonly<Record<WorkKind, Tally>>;
const mapKinds = <T>(get: (kind: WorkKind) => T): Record<WorkKind, T> => ({
  block: get('block'),
  chunk: get('chunk'),
  endorsement: get('endorsement'),
});

interface Validator {
  readonly pool: Pool;
  /** The fields that never change, as JSON without braces. */
  readonly fields: string;
  /** In the blocks from `from` up to `to`. */
  getWork(from: number, to: number): Work;
}

const formatFields = ({ name, share }: Pool): string => {
  const stake = BigInt(Math.round(share * 6e8 + 30_000)) * 10n ** 24n;
  return `"account_id":"${toAccount(name)}","public_key":"ed25519:${toAddress(name)}","stake":"${stake}"`;
};

const formatMember = ({ fields, pool }: Validator, work: Work, atMs: number): string => {
  const { block, chunk, endorsement } = work;
  const [produced, expected, shard] = pool.share > 0 ? [chunk.produced, chunk.expected, 3] : [];
  return `{${fields},"is_slashed":${atMs >= (pool.slashedFromMs ?? Infinity)},"shards":[${shard ?? ''}],"num_produced_blocks":${block.produced},"num_expected_blocks":${block.expected},"num_produced_chunks":${chunk.produced},"num_expected_chunks":${chunk.expected},"num_produced_chunks_per_shard":[${produced ?? ''}],"num_expected_chunks_per_shard":[${expected ?? ''}],"num_produced_endorsements":${endorsement.produced},"num_expected_endorsements":${endorsement.expected},"num_produced_endorsements_per_shard":[${endorsement.produced}],"num_expected_endorsements_per_shard":[${endorsement.expected}],"shards_endorsed":[3]}`;
};

const reasons = {
  block: 'NotEnoughBlocks',
  chunk: 'NotEnoughChunks',
  endorsement: 'NotEnoughChunkEndorsements',
};

export const createNearChain = ({
  pools,
  incidents = [],
  halt,
  hasProposals = false,
  kickout = { block: 80, chunk: 80, endorsement: 70 },
}: NearScript): Pick<SimulatedNetwork, 'validators' | 'respond'> => {
  const clock = createBlockClock(blockMs, halt);
  const getMissShare = (outages: readonly Outage[], kind: WorkKind, block: number): number => {
    const atMs = clock.toTime(block - blocksBeforeDay);
    let share = ordinaryMisses[kind];
    for (const outage of outages) {
      if (isWithin(outage, atMs) && (outage.kinds?.includes(kind) ?? true)) {
        share = Math.max(share, outage.share);
      }
    }
    return share;
  };

  /** A watched pool's duties and misses are drawn one by one. */
  const createWatched = (pool: Pool, index: number): Validator => {
    const outages = [...incidents, ...(pool.outages ?? [])];
    const sums = mapKinds((kind) => {
      const stream = index * 6 + workKinds.indexOf(kind) * 2;
      const rate = getRate(pool.share, kind);
      const produced = new Int32Array(maxBlocks + 1);
      const expected = new Int32Array(maxBlocks + 1);
      let due = 0;
      let done = 0;
      for (let block = 0; block < maxBlocks; block += 1) {
        const until = due + Math.floor(rate + draw(stream, block));
        for (; due < until; due += 1) {
          if (draw(stream + 1, due) >= getMissShare(outages, kind, block)) done += 1;
        }
        produced[block + 1] = done;
        expected[block + 1] = due;
      }
      return { produced, expected };
    });
    const getWork = (from: number, to: number): Work =>
      mapKinds((kind) => {
        const count = (sum: Int32Array): number => (sum[to] ?? 0) - (sum[from] ?? 0);
        return { produced: count(sums[kind].produced), expected: count(sums[kind].expected) };
      });
    return { pool, fields: formatFields(pool), getWork };
  };

  const lostBlocks = mapKinds((kind) => {
    const sum = new Float64Array(maxBlocks + 1);
    for (let block = 0; block < maxBlocks; block += 1) {
      sum[block + 1] = (sum[block] ?? 0) + getMissShare(incidents, kind, block);
    }
    return sum;
  });
  /** The others work at the average rate. */
  const createOther = (index: number): Validator => {
    const pool = { name: `validator-${index}`, share: index < 95 ? 0.18 / (index + 5) / 0.6 : 0 };
    const rates = mapKinds((kind) => getRate(pool.share, kind));
    const phase = draw(-2, index);
    const getWork = (from: number, to: number): Work =>
      mapKinds((kind) => {
        const lost = (lostBlocks[kind][to] ?? 0) - (lostBlocks[kind][from] ?? 0);
        const produced = Math.floor((to - from - lost) * rates[kind] + phase);
        return { produced, expected: produced + Math.floor(lost * rates[kind] + phase) };
      });
    return { pool, fields: formatFields(pool), getWork };
  };
  const watched = pools.map(createWatched);
  const all = [
    ...watched,
    ...Array.from({ length: 400 - pools.length }, (_, index) => createOther(index)),
  ];

  /** What an epoch's end decides. The pool loses the seat of the epoch after the next. */
  const findReason = (validator: Validator, epoch: number): object | undefined => {
    if (epoch < 0 || !watched.includes(validator)) return undefined;
    const work = validator.getWork(epoch * epochLength, (epoch + 1) * epochLength);
    const kinds: WorkKind[] = validator.pool.share > 0 ? ['block', 'chunk'] : ['endorsement'];
    const failed = kinds.find(
      (kind) => work[kind].produced * 100 < work[kind].expected * kickout[kind],
    );
    return failed && { [reasons[failed]]: work[failed] };
  };
  const epochs = new Map<number, { current: Validator[]; rest: string }>();
  const getEpoch = (epoch: number): { current: Validator[]; rest: string } => {
    const known = epochs.get(epoch);
    if (known) return known;
    const listSeated = (number: number): Validator[] =>
      all.filter((validator) => !findReason(validator, number - 2));
    const kicked = watched.flatMap((validator) => {
      const reason = findReason(validator, epoch - 1);
      return reason ? [{ account_id: toAccount(validator.pool.name), reason }] : [];
    });
    const next = listSeated(epoch + 1).map(({ fields }) => `{${fields},"shards":[]}`);
    const proposals = (hasProposals ? all.slice(pools.length) : []).map(
      ({ fields }) => `{${fields},"validator_stake_struct_version":"V1"}`,
    );
    const rest = `"next_validators":[${next.join()}],"current_fishermen":[],"next_fishermen":[],"current_proposals":[${proposals.join()}],"prev_epoch_kickout":${JSON.stringify(kicked)},"epoch_start_height":${firstHeight + epoch * epochLength},"epoch_height":${4_000 + epoch}`;
    epochs.set(epoch, { current: listSeated(epoch), rest });
    return getEpoch(epoch);
  };

  let last = { block: -1, text: '' };
  const formatValidators = (block: number, atMs: number): string => {
    if (last.block === block) return last.text;
    const epoch = Math.floor(block / epochLength);
    const { current, rest } = getEpoch(epoch);
    const members = current.map((validator) =>
      formatMember(validator, validator.getWork(epoch * epochLength, block + 1), atMs),
    );
    last = { block, text: `{"current_validators":[${members.join()}],${rest}}` };
    return last.text;
  };

  /** The order changes with the stakes, so it differs in each epoch. */
  const listProducers = (block: number): Pool[] => {
    const epoch = Math.floor(block / epochLength);
    const producers = getEpoch(epoch)
      .current.map(({ pool }) => pool)
      .filter(({ share }) => share > 0);
    return epoch % 2 === 0 ? producers : producers.reverse();
  };

  /** A block holds the approvals of its parent. A node that fails only at some work still approves. */
  const getBlock = (height: number): string => {
    const block = height - firstHeight;
    const approvedMs = clock.toTime(block - 1 - blocksBeforeDay);
    const approvals = listProducers(block).map(({ outages = [] }, index) => {
      const outage = outages.find((period) => !period.kinds && isWithin(period, approvedMs));
      return draw(-3 - index, block) >= Math.max(lateApprovals, outage?.share ?? 0);
    });
    return formatBlock({ height, epoch: Math.floor(block / epochLength), shards, approvals });
  };

  const getResult = (method: string, params: unknown, atMs: number): string | undefined => {
    const block = blocksBeforeDay + clock.toBlocks(atMs);
    if (method === 'validators') return formatValidators(block, atMs);
    if (method === 'block') {
      const height = Number.parseInt((params as { block_id: string }).block_id, 10);
      return height <= firstHeight + block ? getBlock(height) : undefined;
    }
    if (method === 'status') {
      return JSON.stringify({
        chain_id: 'mainnet',
        protocol_version: 85,
        sync_info: {
          epoch_start_height: firstHeight + block - (block % epochLength),
          latest_block_hash: toBlockHash(firstHeight + block),
          latest_block_height: firstHeight + block,
          latest_block_time: new Date(dayStartMs + clock.toTime(clock.toBlocks(atMs))),
          syncing: false,
        },
        validator_account_id: null,
        validators: listProducers(block).map(({ name }) => ({
          account_id: toAccount(name),
          is_slashed: false,
        })),
      });
    }
    if (method !== 'EXPERIMENTAL_protocol_config') return undefined;
    return JSON.stringify({
      protocol_version: 85,
      epoch_length: epochLength,
      block_producer_kickout_threshold: kickout.block,
      chunk_producer_kickout_threshold: kickout.chunk,
      chunk_validator_only_kickout_threshold: kickout.endorsement,
      online_min_threshold: [90, 100],
      online_max_threshold: [99, 100],
    });
  };

  return {
    validators: pools.map(({ name }) => ({
      id: name,
      chain: { kind: 'near', chainId: 'mainnet', accountId: toAccount(name) },
    })),
    respond: (request, atMs) =>
      respondToRpc(request, (method, params) => getResult(method, params, atMs), 400),
  };
};
