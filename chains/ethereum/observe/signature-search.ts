import type { SignatureSearch } from '../../interface/probe.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, readSync, type AttesterDuty } from '../protocol/beacon.ts';
import { readCurrentSlot } from '../protocol/current-slot.ts';
import type { EthereumConfig } from '../config.ts';
import { findLastSigned, inclusionDelay, inclusionSlots } from './inclusion.ts';
import { isActive } from './key-status.ts';
import { toEpoch } from '../protocol/watermark.ts';

/** Searches blocks for a vote or proposal of any key above a slot. */

/** A longer range is not read in full. */
const maxBlocks = 8;
/** Silence means something after this many slots with a duty. Any validator misses one. */
const minDueSlots = 2;

const listDown = (from: number, to: number): number[] =>
  Array.from({ length: Math.max(0, from - to + 1) }, (_, offset) => from - offset);

export const searchSignature = async (
  chain: EthereumConfig,
  endpoint: Endpoint,
  above: number,
): Promise<SignatureSearch> => {
  const { slotsPerEpoch } = chain;
  const sync = await readSync(chain, endpoint);
  const { headSlot } = sync;
  const head = await readCurrentSlot(endpoint, sync);
  if (headSlot <= above) return { signed: false, head, whole: true, isEarly: true };
  const keys = await beacon.validators(endpoint, chain.publicKeys);
  const indices = keys.filter(isActive).map(({ index }) => index);
  if (indices.length === 0) return { signed: false, head, whole: false };

  const firstEpoch = toEpoch(above + 1, slotsPerEpoch);
  const oldestServed = toEpoch(head, slotsPerEpoch) - 1;
  const duties: AttesterDuty[] = [];
  for (const epoch of listDown(
    toEpoch(headSlot, slotsPerEpoch),
    Math.max(firstEpoch, oldestServed),
  )) {
    const all = await beacon.duties(endpoint, { epoch, indices });
    duties.push(...all.filter(({ slot }) => slot > above && slot < headSlot));
  }
  const dutySlots = [...new Set(duties.map(({ slot }) => slot))].sort((a, b) => b - a);
  const isShort = headSlot <= above + maxBlocks;
  // One key's last vote may be two epochs old, so a long range is read only after the duties.
  const slots = isShort
    ? listDown(headSlot, above + 1)
    : dutySlots
        .slice(0, minDueSlots)
        .flatMap((slot) => listDown(Math.min(headSlot, slot + inclusionSlots), slot + 1).reverse());
  const hasAllDuties = firstEpoch >= oldestServed;
  const whole = isShort && hasAllDuties;
  for (const slot of new Set(slots)) {
    const block = await beacon.block(endpoint, slot);
    const last =
      block && (await findLastSigned(endpoint, { block, duties, indices, slotsPerEpoch }));
    if (last !== null) return { signed: true, head, whole };
  }
  const dueSlots = dutySlots.filter((slot) => slot <= headSlot - inclusionDelay).length;
  const isEarly = isShort || (hasAllDuties && dueSlots < minDueSlots);
  return { signed: false, head, whole, isEarly };
};
