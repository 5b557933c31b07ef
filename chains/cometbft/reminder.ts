import * as z from 'zod';
import { durationMs, elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';
import { covers, dutyOf, encodeWatermark, type Watermark } from '../../core/safety/watermark.ts';
import { floorHolds } from '../../core/watch/standstill.ts';
import type { getJson } from '../http.ts';
import { replyOf } from './reply.ts';
import { lacksVoteOf, waitingIn, type AwaitedRound } from './round.ts';

/**
 * Makes the node of a new holder ask again. A node asks its signer once for each vote. What it
 * asked for as a standby was refused, and a round that needs this vote never ends. A node that
 * starts anew replays the round, and asks for each of its votes again.
 */

/** `/status` of a node: the power of the key that its signer has told it. */
const ownPower = replyOf({
  validator_info: z.object({ voting_power: z.string().regex(/^\d{1,19}$/) }),
});

/**
 * How long the head stands until the round in progress is looked at, and how long a vote is then
 * missing until the node is started anew.
 */
const standsMs = durationMs(5_000);
const missingMs = durationMs(1_000);
/** A start that brought nothing is tried again, so long after the node has come back. */
const againMs = durationMs(120_000);

export interface ReminderOptions {
  readonly clock: Clock;
  /** The node's own RPC, and the way to it. */
  readonly rpc: string;
  readonly ask: typeof getJson;
  /** Of the validator, in upper-case hex. */
  readonly address: string;
  /** Starts the node anew when it runs. */
  readonly restart: () => Promise<unknown>;
}

export class Reminder {
  readonly #of: ReminderOptions;
  #head: { readonly height: number; readonly sinceMs: SteadyMs } | null = null;
  #missing: { readonly duty: string; readonly sinceMs: SteadyMs } | null = null;
  /** The vote for which the node was started anew. */
  #restarted: string | null = null;

  constructor(of: ReminderOptions) {
    this.#of = of;
  }

  /** Where the node stands, on active and standby alike. */
  saw(height: number | null): void {
    if (height === null || height === this.#head?.height) return;
    this.#head = { height, sinceMs: this.#of.clock.steadyMs() };
    this.#missing = null;
  }

  async #missingVote(height: number, signal: AbortSignal): Promise<AwaitedRound | null> {
    const { ask, rpc, address } = this.#of;
    const waiting = await ask(rpc, '/consensus_state', signal).then(waitingIn, () => null);
    return waiting?.duty.height === height + 1 && lacksVoteOf(waiting, address) ? waiting : null;
  }

  /** A validator that is jailed, or not bonded, owes no vote. */
  async #isInSet(signal: AbortSignal): Promise<boolean> {
    const { ask, rpc } = this.#of;
    const told = ownPower.safeParse(await ask(rpc, '/status', signal).catch(() => null));
    return !told.success || Number(told.data.validator_info.voting_power) > 0;
  }

  /**
   * Asked while the gate is open.
   * @param last what this node may have signed last: it signs nothing below it.
   * @returns why the chain waits in vain for this validator, or null.
   */
  async look(last: Watermark | null, signal: AbortSignal): Promise<string | null> {
    const { clock, restart } = this.#of;
    const head = this.#head;
    if (head === null || elapsedMs(head.sinceMs, clock.steadyMs()) < standsMs) return null;
    const waiting = await this.#missingVote(head.height, signal);
    const nowMs = clock.steadyMs();
    const duty = waiting && encodeWatermark(waiting.duty);
    if (waiting === null || duty === null) {
      this.#missing = null;
      return null;
    }
    if (this.#missing?.duty !== duty) this.#missing = { duty, sinceMs: nowMs };
    const forMs = elapsedMs(this.#missing.sinceMs, nowMs);
    if (forMs < missingMs || !(await this.#isInSet(signal))) return null;
    const again = this.#restarted === duty;
    const refused = last !== null && covers(last, waiting.duty);
    // The last duty itself may be asked for again in the very same words: then its signature is
    // given again.
    if (refused && (again || encodeWatermark(last) !== duty)) {
      return [
        `${floorHolds}: the chain waits for this validator's vote of ${dutyOf(waiting.duty)},`,
        `and this node signs nothing up to ${dutyOf(last)}. Next: baton status VALIDATOR`,
      ].join(' ');
    }
    if (!again || forMs >= againMs) {
      this.#restarted = duty;
      this.#missing = null;
      void restart();
    }
    return null;
  }
}
