import * as z from 'zod';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { jsonFile } from '../../../adapters/os/state-files.ts';
import { formatDuration } from '../../../core/format.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import type { GuardClock } from '../../interface/node/guard-clock.ts';
import { createEndpoint } from '../../shared/rpc/round-cache.ts';
import type { EthereumNode } from '../config.ts';
import { beacon } from '../protocol/beacon.ts';
import { fetchSlotTiming, getSlotAt, type SlotTiming } from '../protocol/current-slot.ts';

/** Mainnet's epoch. A client that is less far ahead signs nothing that blocks a later epoch. */
const maxLeadMs = 384_000;

/** A client takes its slot from this machine's clock, and would sign duties that are not due yet. */
export const findClockDistress = (clock: GuardClock): Distress | null => {
  const leadMs = clock.epochMs() - (clock.awsEpochMs?.() ?? Infinity);
  if (leadMs <= maxLeadMs) return null;
  // Rounded, because each change of the message is a new report.
  const lead = formatDuration(Math.round(leadMs / 60_000) * 60_000);
  return {
    code: 'ClockAhead',
    message: `this machine's clock is ${lead} ahead of AWS's, so its client must not sign. Correct it: sudo timedatectl set-ntp true`,
  };
};

/** For a guard that starts while its beacon node is down. */
const timingFile = jsonFile(
  'slot-timing.json',
  z.object({ chain: z.string(), genesisMs: z.number(), slotMs: z.number().positive() }),
);

interface SlotClockOptions {
  readonly chain: Pick<EthereumNode, 'beacon' | 'genesisValidatorsRoot'>;
  readonly stateDir: string;
  readonly clock: GuardClock;
}

/**
 * The current slot by AWS's time. A beacon node's sync distance is of no use here: a node whose
 * clock is ahead reports the same distance as one that resyncs, and may call itself syncing too.
 */
export class SlotClock {
  readonly #options: SlotClockOptions;
  #timing: SlotTiming | null = null;
  #hasFetched = false;

  constructor(options: SlotClockOptions) {
    this.#options = options;
    try {
      const stored = timingFile.read(options.stateDir);
      if (stored?.chain === options.chain.genesisValidatorsRoot) this.#timing = stored;
    } catch (error) {
      logFailure("Reading the chain's slot times", error);
    }
  }

  /** Null until AWS has responded, and the beacon node has done so once on this machine. */
  get slot(): number | null {
    const nowMs = this.#options.clock.awsEpochMs?.() ?? null;
    return nowMs === null || this.#timing === null ? null : getSlotAt(this.#timing, nowMs);
  }

  /** Asks the beacon node for the chain's slot times, until it has answered once. Never rejects. */
  async learnTiming(signal: AbortSignal): Promise<void> {
    const { chain, stateDir, clock } = this.#options;
    if (this.#hasFetched || !clock.awsEpochMs) return;
    try {
      const endpoint = createEndpoint(chain.beacon, signal);
      const root = await beacon.genesisRoot(endpoint);
      if (root !== chain.genesisValidatorsRoot) throw new Error(`it is on the chain of ${root}`);
      this.#timing = await fetchSlotTiming(endpoint);
      this.#hasFetched = true;
      timingFile.write(stateDir, { chain: root, ...this.#timing });
    } catch (error) {
      logFailure("Recording the chain's slot times", error);
    }
  }
}
