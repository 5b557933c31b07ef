import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { EpochMs } from '../../../core/safety/time.ts';
import { createEndpoint, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, type Sync } from './beacon.ts';
import { fetchSpec } from './spec.ts';

/** A watermark never falls, so one clock or a changed slot time must not raise it for long. */
const maxGapSlots = 1_024;
/** How far a node's clock may be ahead of the reader's before it counts as wrong. */
const maxLeadSlots = 32;

export interface SlotTiming {
  readonly genesisMs: number;
  readonly slotMs: number;
}

export const fetchSlotTiming = async (endpoint: Endpoint): Promise<SlotTiming> => {
  const [genesisSeconds, { slotMs }] = await Promise.all([
    beacon.genesisSeconds(endpoint),
    fetchSpec(endpoint),
  ]);
  return { genesisMs: genesisSeconds * 1_000, slotMs };
};

export const getSlotAt = ({ genesisMs, slotMs }: SlotTiming, atMs: EpochMs): number =>
  Math.floor((atMs - genesisMs) / slotMs);

/** By the reader's clock, at the time of the node's response. Null if that is unknown. */
const readClockSlot = async (endpoint: Endpoint, { receivedMs }: Sync): Promise<number | null> =>
  receivedMs === undefined
    ? null
    : fetchSlotTiming(endpoint).then(
        (timing) => getSlotAt(timing, receivedMs),
        logAndReturn('Computing the current slot', null),
      );

/**
 * The current slot as the node reports it. Its sync distance comes from its own clock, so a long one
 * counts only as far as the reader's clock confirms it.
 */
export const readReportedSlot = async (endpoint: Endpoint, sync: Sync): Promise<number> => {
  const { headSlot, nowSlot } = sync;
  if (nowSlot - headSlot <= maxLeadSlots) return nowSlot;
  const slot = await readClockSlot(endpoint, sync);
  if (nowSlot <= (slot === null ? headSlot + maxGapSlots : slot + maxLeadSlots)) return nowSlot;
  logFailure('Computing the current slot', new Error(`the node's clock shows slot ${nowSlot}`));
  return Math.max(headSlot, slot ?? 0);
};

/**
 * The slot whose duties are due, whether or not it has a block. A synced Teku or Lodestar reports no
 * sync distance however old its head is, so the time since the genesis decides then. The result is
 * never below the node's head, which also stands if that time cannot be used.
 */
export const readCurrentSlot = async (endpoint: Endpoint, sync: Sync): Promise<number> => {
  const { headSlot, nowSlot } = sync;
  if (nowSlot > headSlot) return readReportedSlot(endpoint, sync);
  const slot = (await readClockSlot(endpoint, sync)) ?? headSlot;
  if (slot - headSlot <= maxGapSlots) return Math.max(slot, headSlot);
  logFailure(
    'Computing the current slot',
    new Error(`the clock shows slot ${slot}, too far above the head ${headSlot}`),
  );
  return headSlot;
};

/** The same from a guard's own beacon node. @throws Error if it does not respond. */
export const readLocalSlot = async (
  url: string,
  getNowMs: () => EpochMs,
  signal: AbortSignal,
): Promise<number> => {
  const endpoint = createEndpoint(url, signal);
  const sync = await beacon.sync(endpoint);
  return readCurrentSlot(endpoint, { ...sync, receivedMs: getNowMs() });
};
