import type { ValidatorConfig } from '../../../core/config/config.ts';
import {
  advancedHead,
  unchangedHead,
  unobservable,
  probeFailed,
  type PreviousProbe,
  type ProbeReading,
} from '../../interface/probe.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, readSync } from '../protocol/beacon.ts';
import { parseConfig } from '../config.ts';
import { findLastSigned, inclusionDelay, inclusionSlots } from './inclusion.ts';
import { isActive } from './key-status.ts';
import { toEpoch } from '../protocol/watermark.ts';

/**
 * Checks whether the keys' latest due vote was included. A key votes once per epoch, so the most
 * recent blocks alone say nothing about it. This looks up the slot of its duty, and reads the
 * blocks after that slot.
 */

const observe = async (
  config: ValidatorConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
): Promise<ProbeReading> => {
  const chain = parseConfig(config.chain);
  const { slotsPerEpoch } = chain;
  const { headSlot: head } = await readSync(chain, endpoint);
  const previousHead = previous?.memory.head ?? null;
  if (previous !== null && previousHead !== null && head <= previousHead) {
    return unchangedHead(previous, previousHead, config.policy.haltAfterMs);
  }
  const indices = (await beacon.validators(endpoint, chain.publicKeys))
    .filter(isActive)
    .map(({ index }) => index);
  if (indices.length === 0)
    return unobservable('None of the keys is an active validator.', previous);
  const epoch = toEpoch(head, slotsPerEpoch);
  const epochs = epoch === 0 ? [0] : [epoch - 1, epoch];
  const duties = (
    await Promise.all(
      epochs.map((dutyEpoch) => beacon.duties(endpoint, { epoch: dutyEpoch, indices })),
    )
  ).flat();
  const dueSlot = Math.max(
    ...duties.map(({ slot }) => slot).filter((slot) => slot <= head - inclusionDelay),
  );
  if (!Number.isFinite(dueSlot)) return unobservable('No vote was due yet.', previous);
  const dueDuties = duties.filter(({ slot }) => slot === dueSlot);
  for (let slot = dueSlot + 1; slot <= Math.min(head, dueSlot + inclusionSlots); slot += 1) {
    const block = await beacon.block(endpoint, slot);
    if (
      block !== null &&
      (await findLastSigned(endpoint, { block, duties: dueDuties, indices: [], slotsPerEpoch })) !==
        null
    ) {
      return advancedHead(head, dueSlot, true, `Voted for slot ${dueSlot}, head ${head}.`);
    }
  }
  const live = await beacon.live(endpoint, {
    epoch: toEpoch(dueSlot, slotsPerEpoch),
    indices: dueDuties.map((duty) => duty.validator_index),
  });
  if (live?.size) {
    return advancedHead(
      head,
      dueSlot,
      true,
      `Its vote for slot ${dueSlot} was not included, but the beacon node reports the key as live in that epoch.`,
    );
  }
  return advancedHead(
    head,
    previous?.memory.lastSigned ?? null,
    false,
    `Its newest vote, for slot ${dueSlot}, did not land; head ${head}.`,
  );
};

export const probeLatestVote = async (
  config: ValidatorConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
): Promise<ProbeReading> => {
  try {
    return await observe(config, endpoint, previous);
  } catch (error) {
    return probeFailed(error, previous);
  }
};
