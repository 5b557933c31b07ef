import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { HeightRange } from '../../../core/watch/gap.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, type AttesterDuty, type Sync } from '../protocol/beacon.ts';
import { inclusionDelay, inclusionSlots, readAbsentKeys, readSlotOutcome } from './inclusion.ts';
import { toEpoch } from '../protocol/watermark.ts';

/**
 * Whether a set of keys has stopped, from its latest attestation duties. A key attests once per
 * epoch, and a watcher may live for only a minute, so all evidence comes from the chain.
 *
 * The node's liveness data is a few bytes and settles the usual case. It can show a signature, but
 * never a miss: that takes the blocks after the duty.
 */

/** Blocks are read for at most this many slots with a duty. */
const maxInspectedSlots = 6;
/** Sets with at least this many keys have stopped when this many different keys miss in a row. */
const maxRequiredKeys = 4;
/** How unlikely a run of misses must be, for a set in which some keys were already missing. */
const maxChance = 1e-6;
/** How much of a set's recent past is read from blocks, where liveness leaves a doubt. */
const recount = { slots: 10, duties: 20 };
/** A chain that has not finalized for more epochs than this is itself unhealthy. */
const maxFinalityLag = 4;

export interface DutyQuery {
  readonly sync: Sync;
  /** The active keys. */
  readonly indices: readonly number[];
  readonly slotsPerEpoch: number;
}

export interface DutyFinding {
  readonly state: 'signing' | 'failing' | 'undecided';
  readonly message: string;
  readonly lastSigned: number | null;
  /** The newest slot with a miss. Set only with `failing`. */
  readonly lastMissed?: number;
  /** See `ProbeResult`. Set only with `undecided`. */
  readonly absentAt?: number;
  /** See `ProbeResult`. */
  readonly stopped?: HeightRange;
  /** The first head at which the finding may be different. */
  readonly validUntil: number;
}

interface DueSlot {
  readonly slot: number;
  readonly duties: readonly AttesterDuty[];
  /** How many of these keys the node has seen in the epoch. Null if it does not say. */
  readonly live: number | null;
}

/** The slots whose votes should be on the chain, newest first. The older epoch is read only if needed. */
const readDueSlots = async (
  endpoint: Endpoint,
  { sync, indices, slotsPerEpoch }: DutyQuery,
): Promise<{ slots: DueSlot[]; nextDue: number }> => {
  const current = toEpoch(sync.nowSlot, slotsPerEpoch);
  const lastDue = sync.headSlot - inclusionDelay;
  const slots: DueSlot[] = [];
  let nextSlot = (current + 1) * slotsPerEpoch;
  for (let epoch = current; epoch >= Math.max(0, current - 1) && !slots[0]?.live; epoch -= 1) {
    const duties = await beacon.duties(endpoint, { epoch, indices });
    nextSlot = Math.min(nextSlot, ...duties.map(({ slot }) => slot).filter((at) => at > lastDue));
    // Nothing is attested in the slot of the genesis.
    const due = duties.filter(({ slot }) => slot > 0 && slot <= lastDue);
    const live = await beacon.live(endpoint, {
      epoch,
      indices: due.map((duty) => duty.validator_index),
    });
    const bySlot = [...Map.groupBy(due, ({ slot }) => slot)].sort(([a], [b]) => b - a);
    for (const [slot, slotDuties] of bySlot) {
      const count = live && slotDuties.filter((duty) => live.has(duty.validator_index)).length;
      slots.push({ slot, duties: slotDuties, live: count });
    }
  }
  return { slots, nextDue: nextSlot + inclusionDelay };
};

const listKeys = (slots: readonly DueSlot[]): number[] =>
  slots.flatMap(({ duties }) => duties.map((duty) => duty.validator_index));

/**
 * Any key misses an attestation now and then. So one key must miss two in a row, two keys three, and
 * larger sets four, in more than one slot.
 */
const isRunLongEnough = (missedKeys: readonly number[], slots: number, keys: number): boolean =>
  slots >= 2 &&
  missedKeys.length >= Math.min(keys + 1, maxRequiredKeys) &&
  new Set(missedKeys).size >= Math.min(keys, maxRequiredKeys);

/** If half of a set is down, runs of misses are common although the other half signs. */
const isExplainedByEarlierMisses = (slots: readonly DueSlot[]): boolean => {
  const runLength = slots.findIndex(({ live }) => live);
  if (runLength === -1) return false;
  const earlier = slots.slice(runLength).filter(({ live }) => live !== null);
  const duties = listKeys(earlier).length;
  const missed = duties - earlier.reduce((sum, { live }) => sum + (live ?? 0), 0);
  return missed >= 2 && (missed / duties) ** listKeys(slots.slice(0, runLength)).length > maxChance;
};

/** The first slots, until they hold enough duties. */
const takeSample = (slots: readonly DueSlot[]): DueSlot[] =>
  slots
    .slice(0, recount.slots)
    .filter((_, at) => listKeys(slots.slice(0, at)).length < recount.duties);

/**
 * Whether only a part of the set is down. Liveness can rule that out. But Teku has none by default,
 * and Nimbus overlooks most votes, so the blocks decide: the newest, and those at the last live key.
 */
const isPartlyDown = async (
  endpoint: Endpoint,
  { sync, slotsPerEpoch }: DutyQuery,
  slots: readonly DueSlot[],
): Promise<boolean> => {
  const lastLive = slots.findIndex(({ live }) => live);
  if (lastLive !== -1 && !isExplainedByEarlierMisses(slots)) return false;
  const sample = [
    ...takeSample(slots),
    ...(lastLive === -1 ? [] : takeSample(slots.slice(lastLive))),
  ];
  const counted = slots.map(async (due): Promise<DueSlot> => {
    if (!sample.includes(due)) return { ...due, live: null };
    if (due.live === due.duties.length) return due;
    const absent = await readAbsentKeys(endpoint, { ...due, head: sync.headSlot, slotsPerEpoch });
    return { ...due, live: Math.max(due.live ?? 0, due.duties.length - absent.length) };
  });
  const recounted = await Promise.all(counted).catch(
    logAndReturn('Reading earlier attestations', slots),
  );
  // Liveness that the sample confirms is the better estimate, because it covers more duties.
  const hasOverlooked = recounted.some(({ live }, at) => (live ?? 0) > (slots[at]?.live ?? 0));
  return isExplainedByEarlierMisses(hasOverlooked ? recounted : slots);
};

/** The misses since the last signature, as far back as is needed to call the keys stopped. */
const readRun = async (
  endpoint: Endpoint,
  { sync, indices, slotsPerEpoch }: DutyQuery,
  slots: readonly DueSlot[],
): Promise<{ missed: DueSlot[]; lastSigned: number | null; hasExcused: boolean }> => {
  const missed: DueSlot[] = [];
  let hasExcused = false;
  for (const due of slots.slice(0, maxInspectedSlots)) {
    const outcome = due.live
      ? 'signed'
      : await readSlotOutcome(endpoint, { ...due, head: sync.headSlot, indices, slotsPerEpoch });
    if (outcome === 'signed') return { missed, lastSigned: due.slot, hasExcused };
    if (outcome === 'missed') missed.push(due);
    else hasExcused = true;
    if (isRunLongEnough(listKeys(missed), missed.length, indices.length)) break;
  }
  return { missed, lastSigned: null, hasExcused };
};

/** Nodes serve duties for two epochs. For the one before, the penalties show who missed. */
const didAllMiss = async (
  endpoint: Endpoint,
  epoch: number,
  indices: readonly number[],
): Promise<boolean> => {
  const rewards = await beacon
    .rewards(endpoint, { epoch, indices })
    .catch(logAndReturn('Reading attestation rewards', []));
  return rewards.filter(({ isMissed }) => isMissed).length === indices.length;
};

/** @returns why the run of misses shows that the keys have stopped, or why it does not. */
const classifyRun = async (
  endpoint: Endpoint,
  query: DutyQuery,
  run: { missed: readonly DueSlot[]; lastSigned: number | null; slots: readonly DueSlot[] },
): Promise<Pick<DutyFinding, 'state' | 'message'> & { readonly isExcused?: true }> => {
  const { sync, indices, slotsPerEpoch } = query;
  const { missed, lastSigned, slots } = run;
  const missedKeys = listKeys(missed);
  const missedSlots = missed.map(({ slot }) => slot).reverse();
  const what = `No attestation was included for ${missed.length === 1 ? 'slot' : 'slots'} ${missedSlots.join(', ')}`;
  const ordinary = {
    state: 'undecided',
    message: `${what}, which can happen to a healthy validator.`,
  } as const;
  const isLongEnough = isRunLongEnough(missedKeys, missed.length, indices.length);
  if (isLongEnough ? await isPartlyDown(endpoint, query, slots) : lastSigned !== null)
    return ordinary;
  const epoch = toEpoch(sync.nowSlot, slotsPerEpoch);
  const { finalized } = await beacon.finality(endpoint);
  if (epoch - finalized > maxFinalityLag) {
    const message = `${what}, but the chain has not finalized since epoch ${finalized}.`;
    return { state: 'undecided', message, isExcused: true };
  }
  if (isLongEnough) return { state: 'failing', message: `${what}, head ${sync.headSlot}.` };
  const older = epoch - 2;
  // An epoch that was not finalized in time may have been missed by much of the network.
  const mayDecide = older >= 1 && finalized >= older && !slots.some(({ live }) => live);
  return mayDecide && (await didAllMiss(endpoint, older, indices))
    ? { state: 'failing', message: `${what} or in epoch ${older}, head ${sync.headSlot}.` }
    : ordinary;
};

export const evaluateLatestDuties = async (
  endpoint: Endpoint,
  query: DutyQuery,
): Promise<DutyFinding> => {
  const head = query.sync.headSlot;
  const { slots, nextDue } = await readDueSlots(endpoint, query);
  const [newest] = slots;
  if (newest === undefined) {
    const message = `No attestation has been due yet, head ${head}.`;
    return { state: 'undecided', message, lastSigned: null, validUntil: nextDue };
  }
  const { missed, lastSigned, hasExcused } = await readRun(endpoint, query, slots);
  if (lastSigned === newest.slot) {
    const message = `Attested for slot ${lastSigned}, head ${head}.`;
    return { state: 'signing', message, lastSigned, validUntil: nextDue };
  }
  // The next blocks may still include the vote.
  const validUntil = head < newest.slot + inclusionSlots ? head + 1 : nextDue;
  const absent = lastSigned === null && { absentAt: newest.slot };
  const [newestMiss] = missed;
  if (newestMiss === undefined) {
    const message = `The chain includes too few attestations for slot ${newest.slot} to show whether the duty was missed.`;
    return { state: 'undecided', message, lastSigned, validUntil, ...absent };
  }
  const run = { missed, lastSigned, slots };
  const { isExcused = hasExcused, ...finding } = await classifyRun(endpoint, query, run);
  if (finding.state !== 'failing') {
    return { ...finding, lastSigned, validUntil, ...(isExcused && absent) };
  }
  const lastLive = lastSigned ?? slots.find(({ live }) => live)?.slot;
  const oldestMiss = missed.at(-1) ?? newestMiss;
  const stopped = lastLive !== undefined && {
    stopped: { from: lastLive + 1, to: oldestMiss.slot },
  };
  return { ...finding, lastMissed: newestMiss.slot, ...stopped, lastSigned, validUntil };
};
