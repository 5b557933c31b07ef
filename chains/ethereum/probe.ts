import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { MonitoredConfig } from '../../core/config/config.ts';
import {
  unchangedHead,
  unobservable,
  probeFailed,
  type PreviousProbe,
  type ChainProbe,
  type ProbeReading,
} from '../probe.ts';
import type { Endpoint } from '../round-cache.ts';
import {
  beacon,
  isBitSet,
  type BeaconBlock,
  type AttesterDuty,
  type Sync,
  type Validator,
  type BeaconVote,
} from './beacon.ts';
import { parseConfig, type EthereumConfig } from './config.ts';
import { toEpoch } from './watermark.ts';

/**
 * Probes Ethereum: are the keys' due votes included in blocks? The keys move together, so one that
 * votes represents all.
 */

/** The size of the evenly spread key sample: as many as fit in one request. */
const maxKeys = 40;
/** Maximum number of blocks read in one probe. */
const maxBlocks = 8;
/** A vote may take two blocks to be included, and does not count as missed before that. */
export const inclusionDelay = 2;
/** How many slots with a duty must pass without a vote. Any validator misses one occasionally. */
const minMissedSlots = 2;
/** A chain that has not finalized for more epochs than this is itself unhealthy. */
const maxFinalityLag = 4;

export const sampleKeys = ({ publicKeys }: EthereumConfig): string[] => {
  const step = Math.max(1, publicKeys.length / maxKeys);
  return Array.from(
    { length: Math.min(maxKeys, publicKeys.length) },
    (_, index) => publicKeys[Math.floor(index * step)] ?? '',
  );
};

export const readSync = async (config: MonitoredConfig, endpoint: Endpoint): Promise<Sync> => {
  const { genesisValidatorsRoot } = parseConfig(config.chain);
  const actualRoot = await beacon.genesisRoot(endpoint);
  if (actualRoot !== genesisValidatorsRoot) throw new Error(`it is on the chain of ${actualRoot}`);
  const sync = await beacon.sync(endpoint);
  if (!sync.synced) throw new Error('it is syncing');
  return sync;
};

export const isActive = ({ status }: Validator): boolean => status.startsWith('active');

/**
 * Whether this aggregate includes the duty. Since Electra, an aggregate spans several committees of
 * its slot, in index order.
 */
const includesDuty = (
  vote: BeaconVote,
  duty: AttesterDuty,
  sizes: ReadonlyMap<number, number>,
): boolean => {
  if (vote.data.slot !== duty.slot) return false;
  if (vote.committee_bits === undefined) {
    return (
      vote.data.index === duty.committee_index &&
      isBitSet(vote.aggregation_bits, duty.validator_committee_index)
    );
  }
  if (!isBitSet(vote.committee_bits, duty.committee_index)) return false;
  let offset = 0;
  for (let index = 0; index < duty.committee_index; index += 1) {
    if (!isBitSet(vote.committee_bits, index)) continue;
    const size = sizes.get(index);
    if (size === undefined) {
      throw new Error(`the size of committee ${index} in slot ${duty.slot} is not told`);
    }
    offset += size;
  }
  return isBitSet(vote.aggregation_bits, offset + duty.validator_committee_index);
};

interface DutyScan {
  readonly duties: readonly AttesterDuty[];
  /**
   * The highest slot of a vote or block by these keys in the blocks read; null if there is none.
   */
  readonly lastSigned: number | null;
}

/** The keys' duties since `dutiesFrom`, and the last one included in blocks `from` to `to`. */
const readVotes = async (
  endpoint: Endpoint,
  options: {
    indices: readonly number[];
    from: number;
    dutiesFrom: number;
    to: number;
    slotsPerEpoch: number;
  },
): Promise<DutyScan> => {
  const duties: AttesterDuty[] = [];
  const first = toEpoch(options.dutiesFrom, options.slotsPerEpoch);
  const last = toEpoch(options.to, options.slotsPerEpoch);
  for (let epoch = first; epoch <= last; epoch += 1) {
    duties.push(...(await beacon.duties(endpoint, { epoch, indices: options.indices })));
  }
  let lastSigned: number | null = null;
  for (let slot = options.from; slot <= options.to; slot += 1) {
    const block = await beacon.block(endpoint, slot);
    const landed =
      block === null ? null : await findLastSigned(endpoint, { ...options, block, duties });
    lastSigned = landed === null ? lastSigned : Math.max(lastSigned ?? 0, landed);
  }
  return { duties, lastSigned };
};

export const findLastSigned = async (
  endpoint: Endpoint,
  options: {
    block: BeaconBlock;
    duties: readonly AttesterDuty[];
    indices: readonly number[];
    slotsPerEpoch: number;
  },
): Promise<number | null> => {
  const { block, duties } = options;
  const signedSlots: number[] = options.indices.includes(block.proposer_index) ? [block.slot] : [];
  const sizes = new Map<number, ReadonlyMap<number, number>>();
  for (const vote of block.body.attestations) {
    const slotDuties = duties.filter(({ slot }) => slot === vote.data.slot);
    if (slotDuties.length === 0) continue;
    const { slot } = vote.data;
    if (vote.committee_bits !== undefined && !sizes.has(slot)) {
      sizes.set(
        slot,
        await beacon.committeeSizes(endpoint, slot, toEpoch(slot, options.slotsPerEpoch)),
      );
    }
    if (slotDuties.some((duty) => includesDuty(vote, duty, sizes.get(slot) ?? new Map())))
      signedSlots.push(slot);
  }
  return signedSlots.length === 0 ? null : Math.max(...signedSlots);
};

const describeSlashing = (validators: readonly Validator[]): string | undefined => {
  const slashed = validators.filter(({ validator }) => validator.slashed);
  return slashed[0] === undefined
    ? undefined
    : `${slashed.length} of ${validators.length} keys are slashed, first ${slashed[0].validator.pubkey}.`;
};

/**
 * Votes were due but none was included. The result is `failing`, unless something suggests that the
 * keys are not down.
 */
const classifySilence = async (
  endpoint: Endpoint,
  options: {
    indices: readonly number[];
    head: number;
    lastSigned: number | null;
    missed: number;
    slotsPerEpoch: number;
  },
): Promise<{ observation: 'failing' | 'unobservable'; message: string }> => {
  const { head, lastSigned, missed, slotsPerEpoch } = options;
  const epoch = toEpoch(head, slotsPerEpoch);
  const inconclusive = (message: string) => ({ observation: 'unobservable', message }) as const;
  if (missed < minMissedSlots) {
    return inconclusive(`A vote was not seen in ${missed} slot; one may be missed by anybody.`);
  }
  const finalized = await beacon.finalizedEpoch(endpoint);
  if (epoch - finalized > maxFinalityLag) {
    return inconclusive(`The chain has not finalised since epoch ${finalized}.`);
  }
  // If the keys are live outside blocks, their votes may just not be getting included.
  const explained = lastSigned !== null && toEpoch(lastSigned, slotsPerEpoch) >= epoch;
  if (!explained && (await beacon.live(endpoint, { epoch, indices: options.indices })) === true) {
    return inconclusive(
      `No vote landed in ${missed} slots, but the node has seen the keys at work in epoch ${epoch}.`,
    );
  }
  return { observation: 'failing', message: `No vote landed in ${missed} slots, head ${head}.` };
};

interface SlotWindow {
  readonly head: number;
  readonly from: number;
  readonly dutiesFrom: number;
  readonly lastSigned: number | null;
  readonly since: number;
}

/**
 * Which blocks to read and which duties to request. Nodes serve duties for the current and the
 * previous epoch.
 */
const getSlotWindow = (options: {
  head: number;
  now: number;
  previous: PreviousProbe | null;
  slotsPerEpoch: number;
}): SlotWindow => {
  const { head, previous, slotsPerEpoch } = options;
  const previousHead = previous?.memory.head ?? null;
  const from = Math.max(1, head - maxBlocks + 1, previousHead === null ? 0 : previousHead + 1);
  const lastSigned = previous?.memory.lastSigned ?? null;
  const counted =
    previous?.memory.counts?.['since'] ?? (lastSigned === null ? undefined : lastSigned + 1);
  // A vote that could be in an unread block does not count as missed.
  const unread = counted === undefined || (previousHead !== null && from > previousHead + 1);
  const since = unread ? Math.max(0, from - 1) : Math.max(counted, (lastSigned ?? -1) + 1);
  const dutiesFrom = Math.max(
    0,
    Math.min(since, from),
    (toEpoch(options.now, slotsPerEpoch) - 1) * slotsPerEpoch,
  );
  return { head, from, dutiesFrom, lastSigned, since };
};

const evaluate = async (
  endpoint: Endpoint,
  options: SlotWindow & {
    indices: readonly number[];
    slotsPerEpoch: number;
    previous: PreviousProbe | null;
  },
): Promise<ProbeReading> => {
  const { head, since, previous } = options;
  const scan = await readVotes(endpoint, { ...options, to: head });
  const lastSigned =
    scan.lastSigned === null
      ? options.lastSigned
      : Math.max(scan.lastSigned, options.lastSigned ?? 0);
  const buildReading = (
    observation: 'signing' | 'failing' | 'unobservable',
    message: string,
  ): ProbeReading => ({
    result: { observation, head, lastSigned, sentence: message },
    memory: { head, lastSigned, stillMs: 0, observation, counts: { since } },
  });
  if (scan.lastSigned !== null) {
    return buildReading('signing', `Voted for slot ${lastSigned}, head ${head}.`);
  }
  const missed = new Set(
    scan.duties
      .map(({ slot }) => slot)
      .filter((slot) => slot >= since && slot <= head - inclusionDelay),
  ).size;
  if (missed === 0) {
    // No duty was due, so keep the previous observation.
    const carriedOver = previous?.memory.observation === 'signing' ? 'signing' : 'unobservable';
    return buildReading(carriedOver, `No vote was due since slot ${since}, head ${head}.`);
  }
  const { observation, message } = await classifySilence(endpoint, {
    ...options,
    lastSigned,
    missed,
  });
  return buildReading(observation, message);
};

const observe = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
): Promise<ProbeReading> => {
  const chain = parseConfig(config.chain);
  const { slotsPerEpoch } = chain;
  const { headSlot: head, nowSlot: now } = await readSync(config, endpoint);
  if (!(await beacon.healthy(endpoint))) throw new Error('it says that it is not well');
  const previousHead = previous?.memory.head ?? null;
  if (previous !== null && previousHead !== null && head <= previousHead) {
    return unchangedHead(previous, previousHead, config.policy.haltAfterMs);
  }
  const validators = await beacon.validators(endpoint, sampleKeys(chain));
  const slashed = describeSlashing(validators);
  const withSlashing = (reading: ProbeReading): ProbeReading =>
    slashed === undefined ? reading : { ...reading, result: { ...reading.result, slashed } };
  const indices = validators.filter(isActive).map(({ index }) => index);
  if (indices.length === 0) {
    return withSlashing(unobservable('None of the keys is an active validator.', previous));
  }
  return withSlashing(
    await evaluate(endpoint, {
      ...getSlotWindow({ head, now, previous, slotsPerEpoch }),
      indices,
      slotsPerEpoch,
      previous,
    }),
  );
};

export const ethereumProbe: ChainProbe = {
  observe: async (config, endpoint, previous) => {
    try {
      return await observe(config, endpoint, previous);
    } catch (error) {
      return probeFailed(error, previous);
    }
  },
  findSignature: async (config, endpoint, above) => {
    try {
      const chain = parseConfig(config.chain);
      const { slotsPerEpoch } = chain;
      const { headSlot, nowSlot } = await readSync(config, endpoint);
      const indices = (await beacon.validators(endpoint, sampleKeys(chain)))
        .filter(isActive)
        .map(({ index }) => index);
      if (indices.length === 0) return { signed: false, head: nowSlot, whole: false };
      const from = Math.max(above + 1, headSlot - maxBlocks + 1);
      // A vote is at most an epoch older than its block.
      const dutiesFrom = Math.max(
        above + 1,
        from - slotsPerEpoch,
        (toEpoch(nowSlot, slotsPerEpoch) - 1) * slotsPerEpoch,
      );
      const last =
        from > headSlot
          ? null
          : (await readVotes(endpoint, { indices, from, dutiesFrom, to: headSlot, slotsPerEpoch }))
              .lastSigned;
      const signed = last !== null && last > above;
      // A sample can show that the keys sign, but not that none of them did.
      return {
        signed,
        head: nowSlot,
        whole: headSlot <= above + maxBlocks && chain.publicKeys.length <= maxKeys,
      };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  // The current slot, not the latest block's, because a vote is signed for it either way.
  getHead: (config, endpoint) =>
    readSync(config, endpoint)
      .then(({ nowSlot }) => nowSlot)
      .catch(logAndReturn('Reading the head', null)),
};
