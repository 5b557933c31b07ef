import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import { coverPastEpochs } from '../../../core/safety/starting-watermark.ts';
import type { LatestSearch } from '../../interface/probe.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import type { EthereumConfig } from '../config.ts';
import { beacon, readSync } from '../protocol/beacon.ts';
import { toEpoch } from '../protocol/watermark.ts';
import { findLastSigned, inclusionSlots, requireHeadBlock } from './inclusion.ts';
import { isActive } from './key-status.ts';

/**
 * Nodes serve duties for two epochs, so no search can show that keys were silent for hours. It is
 * enough that they are silent now, because a watermark can cover the rest of the past for free.
 */

/** Early in an epoch, these latest duties reach back into the previous one. */
const minDutySlots = 2;
const maxConcurrentBlocks = 4;

/** Searches for the votes of this epoch and of the latest duties. Null if no key is active. */
export const searchLatestDuties = async (
  chain: EthereumConfig,
  endpoint: Endpoint,
  above: number,
): Promise<LatestSearch | null> => {
  const { slotsPerEpoch } = chain;
  const { headSlot } = await readSync(chain, endpoint);
  const keys = await beacon.validators(endpoint, chain.publicKeys);
  const indices = keys.filter(isActive).map(({ index }) => index);
  if (indices.length === 0) return null;
  const current = toEpoch(headSlot, slotsPerEpoch);
  const epochs = current === 0 ? [current] : [current - 1, current];
  const byEpoch = await Promise.all(
    epochs.map((epoch) => beacon.duties(endpoint, { epoch, indices })),
  );
  const duties = byEpoch.flat().filter(({ slot }) => slot > above && slot < headSlot);
  const dutySlots = [...new Set(duties.map(({ slot }) => slot))]
    .sort((a, b) => b - a)
    .filter((slot, rank) => rank < minDutySlots || toEpoch(slot, slotsPerEpoch) === current);
  const searched = duties.filter(({ slot }) => dutySlots.includes(slot));
  const blockSlots = dutySlots
    .flatMap((slot) => Array.from({ length: inclusionSlots }, (_, offset) => slot + 1 + offset))
    .filter((slot) => slot <= headSlot);
  await requireHeadBlock(endpoint, headSlot);
  const signed = await mapAll([...new Set(blockSlots)], maxConcurrentBlocks, async (slot) => {
    const block = await beacon.block(endpoint, slot);
    // The watermark covers every proposal, so only the votes matter.
    const query = { duties: searched, indices: [], slotsPerEpoch };
    return block && findLastSigned(endpoint, { ...query, block });
  });
  if (signed.some((slot) => slot !== null)) return { signed: true };
  // Read last, so that it is no older than any of the blocks.
  const { justified } = await beacon.finality(endpoint);
  return { signed: false, past: coverPastEpochs({ headSlot, justified }, slotsPerEpoch) };
};
