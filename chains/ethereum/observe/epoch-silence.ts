import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, readSync, type AttesterDuty } from '../protocol/beacon.ts';
import { readCurrentSlot } from '../protocol/current-slot.ts';
import { parseConfig } from '../config.ts';
import { findLastSigned, inclusionDelay, inclusionSlots } from './inclusion.ts';
import { hasExited, isActive } from './key-status.ts';
import { toEpoch } from '../protocol/watermark.ts';

/**
 * Determines whether every key of a set was silent for a full epoch, from one beacon node's
 * history.
 *
 * Keys that Baton does not hold yet may be in different clients, so each is checked separately.
 * Each must have missed its latest attestation, and none may have signed within the last epoch's
 * length.
 */

export interface EpochSilence {
  /** `pending`: a later read may be conclusive. `unknown`: it will not be. */
  readonly state: 'signs' | 'silent' | 'pending' | 'unknown';
  readonly reason: string;
}

type OnProgress = (blocksRead: number, blocks: number) => void;

interface DutyWindow {
  readonly head: number;
  readonly slotsPerEpoch: number;
  readonly indices: readonly number[];
  /** The newest duty of each key whose vote should have landed by now. */
  readonly due: readonly AttesterDuty[];
  /** Those, and all others of the last epoch's length. */
  readonly duties: readonly AttesterDuty[];
}

const readWindow = async (
  endpoint: Endpoint,
  range: Pick<DutyWindow, 'head' | 'slotsPerEpoch' | 'indices'>,
): Promise<DutyWindow> => {
  const { head, slotsPerEpoch, indices } = range;
  const current = toEpoch(head, slotsPerEpoch);
  const all: AttesterDuty[] = [];
  for (let epoch = Math.max(0, current - 1); epoch <= current; epoch += 1) {
    all.push(...(await beacon.duties(endpoint, { epoch, indices })));
  }
  const newest = new Map(
    all
      .filter(({ slot }) => slot <= head - inclusionDelay)
      .map((duty) => [duty.validator_index, duty]),
  );
  const duties = all.filter(
    (duty) => newest.get(duty.validator_index) === duty || duty.slot > head - slotsPerEpoch,
  );
  return { ...range, due: [...newest.values()], duties };
};

/** The node also sees votes that reached no block. */
const findLiveEpoch = async (
  endpoint: Endpoint,
  window: DutyWindow,
): Promise<number | undefined> => {
  const { duties, slotsPerEpoch } = window;
  const epochs = new Set(duties.map(({ slot }) => toEpoch(slot, slotsPerEpoch)));
  for (const epoch of epochs) {
    const indices = duties
      .filter(({ slot }) => toEpoch(slot, slotsPerEpoch) === epoch)
      .map((duty) => duty.validator_index);
    if ((await beacon.live(endpoint, { epoch, indices }))?.size) return epoch;
  }
  return undefined;
};

interface BlockScan {
  readonly signedSlot: number | null;
  readonly slotsWithBlock: readonly number[];
  readonly error: Error | null;
}

/** Newest first. It continues after an error, because any signature settles the question. */
const scanBlocks = async (
  endpoint: Endpoint,
  window: DutyWindow,
  onProgress: OnProgress,
): Promise<BlockScan> => {
  const { head, slotsPerEpoch, duties } = window;
  const first = Math.max(1, Math.min(head - slotsPerEpoch, ...duties.map(({ slot }) => slot)) + 1);
  const slotsWithBlock: number[] = [];
  let error: Error | null = null;
  for (let slot = head; slot >= first && !endpoint.signal.aborted; slot -= 1) {
    try {
      const block = await beacon.block(endpoint, slot);
      if (block !== null) {
        const indices = slot > head - slotsPerEpoch ? window.indices : [];
        const signedSlot = await findLastSigned(endpoint, {
          block,
          duties,
          indices,
          slotsPerEpoch,
        });
        if (signedSlot !== null) return { signedSlot, slotsWithBlock, error };
        slotsWithBlock.push(slot);
      }
    } catch (cause) {
      error = cause as Error;
    }
    onProgress(head - slot + 1, head - first + 1);
  }
  endpoint.signal.throwIfAborted();
  return { signedSlot: null, slotsWithBlock, error };
};

const evaluate = async (
  config: ValidatorConfig,
  endpoint: Endpoint,
  onProgress: OnProgress,
): Promise<EpochSilence> => {
  const chain = parseConfig(config.chain);
  const { publicKeys, slotsPerEpoch } = chain;
  const sync = await readSync(chain, endpoint);
  const head = sync.headSlot;
  const validators = await beacon.validators(endpoint, publicKeys);
  const indices = validators.filter(isActive).map(({ index }) => index);
  if (indices.length === 0) {
    return { state: 'unknown', reason: 'None of the keys is an active validator.' };
  }
  const window = await readWindow(endpoint, { head, slotsPerEpoch, indices });
  const liveEpoch = await findLiveEpoch(endpoint, window);
  if (liveEpoch !== undefined) {
    return { state: 'signs', reason: `At least one of its keys was live in epoch ${liveEpoch}.` };
  }
  const { signedSlot, slotsWithBlock, error } = await scanBlocks(endpoint, window, onProgress);
  if (signedSlot !== null) {
    return { state: 'signs', reason: `At least one of its keys signed for slot ${signedSlot}.` };
  }
  if (error) throw error;
  const nowSlot = await readCurrentSlot(endpoint, sync);
  if (nowSlot - head > inclusionSlots) {
    return { state: 'unknown', reason: `The newest block is ${nowSlot - head} slots old.` };
  }
  // A key that has exited gets no duty again. One that is still to be activated will.
  const exited = validators.filter(hasExited).length;
  const waiting = publicKeys.length - exited - indices.length;
  if (waiting > 0) {
    const reason = `${waiting} of ${publicKeys.length} keys are not active yet, and had no duty.`;
    return { state: 'unknown', reason };
  }
  const missed = window.due.filter((duty) =>
    slotsWithBlock.some((slot) => slot > duty.slot && slot <= duty.slot + inclusionSlots),
  ).length;
  if (missed < indices.length) {
    const reason = `${indices.length - missed} of ${indices.length} keys had no duty that a block could show.`;
    return { state: 'pending', reason };
  }
  return { state: 'silent', reason: `All ${missed} active keys were silent for an epoch.` };
};

/** Never throws: a failed request makes the result `pending`. */
export const readEpochSilence = async (
  config: ValidatorConfig,
  endpoint: Endpoint,
  onProgress: OnProgress,
): Promise<EpochSilence> => {
  try {
    return await evaluate(config, endpoint, onProgress);
  } catch (error) {
    const { name, message } = error as Error;
    return { state: 'pending', reason: `${name}: ${message.slice(0, 200)}` };
  }
};
