import { logFailure } from '../../../adapters/os/failure-log.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { createEndpoint, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, type Sync } from './beacon.ts';
import { fetchSpec } from './spec.ts';

/** A watermark never falls, so a wrong clock or a changed slot time must not raise it for long. */
const maxGapSlots = 1_024;

/**
 * The slot whose duties are due, whether or not it has a block. A synced Teku or Lodestar reports no
 * sync distance however old its head is, so the time since the genesis decides then. The result is
 * never below the node's own, which also stands if that time cannot be used.
 */
export const readCurrentSlot = async (
  endpoint: Endpoint,
  { headSlot, nowSlot, receivedMs }: Sync,
): Promise<number> => {
  if (nowSlot > headSlot || receivedMs === undefined) return nowSlot;
  try {
    const [genesisSeconds, { slotMs }] = await Promise.all([
      beacon.genesisSeconds(endpoint),
      fetchSpec(endpoint),
    ]);
    const slot = Math.floor((receivedMs - genesisSeconds * 1_000) / slotMs);
    if (slot - headSlot > maxGapSlots) {
      throw new Error(`the clock shows slot ${slot}, too far above the head ${headSlot}`);
    }
    return Math.max(slot, nowSlot);
  } catch (error) {
    logFailure('Computing the current slot', error);
    return nowSlot;
  }
};

/** The same from a guard's own beacon node. @throws Error if it does not respond. */
export const readLocalSlot = async (
  url: string,
  clock: Pick<Clock, 'epochMs'>,
  signal: AbortSignal,
): Promise<number> => {
  const endpoint = createEndpoint(url, signal);
  const sync = await beacon.sync(endpoint);
  return readCurrentSlot(endpoint, { ...sync, receivedMs: clock.epochMs() });
};
