import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  advancedHead,
  unchangedHead,
  unobservable,
  type PreviousProbe,
  type ProbeReading,
} from '../probe.ts';
import type { Endpoint } from '../round-cache.ts';
import { beacon } from './beacon.ts';
import { configOf } from './config.ts';
import { epochOf } from './mark.ts';
import { isActive, landsWithin, lastIn, readSync, sampleOf } from './probe.ts';

/**
 * Whether the newest vote that the keys owed has landed. A key votes once an epoch, so blocks that
 * are only the newest tell nothing of one key: the chain says for which slot its vote was due, and
 * the blocks after that slot are read.
 */

/** Blocks after a slot in which its votes are looked for. */
const readAfter = 4;

const lookAt = async (
  config: ValidatorConfig,
  at: Endpoint,
  before: PreviousProbe | null,
): Promise<ProbeReading> => {
  const chain = configOf(config.chain);
  const { slotsPerEpoch } = chain;
  const { headSlot: head } = await readSync(config, at);
  const known = before?.memory.head ?? null;
  if (before !== null && known !== null && head <= known) {
    return unchangedHead(before, known, config.policy.haltAfterMs);
  }
  const indices = (await beacon.validators(at, sampleOf(chain)))
    .filter(isActive)
    .map(({ index }) => index);
  if (indices.length === 0) return unobservable('None of the keys is an active validator.', before);
  const epoch = epochOf(head, slotsPerEpoch);
  const epochs = epoch === 0 ? [0] : [epoch - 1, epoch];
  const duties = (
    await Promise.all(epochs.map((one) => beacon.duties(at, { epoch: one, indices })))
  ).flat();
  const due = Math.max(
    ...duties.map(({ slot }) => slot).filter((slot) => slot <= head - landsWithin),
  );
  if (!Number.isFinite(due)) return unobservable('No vote was due yet.', before);
  const owed = duties.filter(({ slot }) => slot === due);
  for (let slot = due + 1; slot <= Math.min(head, due + readAfter); slot += 1) {
    const block = await beacon.block(at, slot);
    if (
      block !== null &&
      (await lastIn(at, { block, duties: owed, indices: [], slotsPerEpoch })) !== null
    ) {
      return advancedHead(head, due, true, `Voted for slot ${due}, head ${head}.`);
    }
  }
  const seen = await beacon.live(at, {
    epoch: epochOf(due, slotsPerEpoch),
    indices: owed.map((one) => one.validator_index),
  });
  if (seen === true) {
    return advancedHead(
      head,
      due,
      true,
      `Its vote for slot ${due} did not land, but the node has seen the key at work in that epoch.`,
    );
  }
  return advancedHead(
    head,
    before?.memory.lastSigned ?? null,
    false,
    `Its newest vote, for slot ${due}, did not land; head ${head}.`,
  );
};

export const newestVote = async (
  config: ValidatorConfig,
  at: Endpoint,
  before: PreviousProbe | null,
): Promise<ProbeReading> => {
  try {
    return await lookAt(config, at, before);
  } catch (error) {
    return unobservable(
      `${(error as Error).name}: ${(error as Error).message.slice(0, 200)}`,
      before,
    );
  }
};
