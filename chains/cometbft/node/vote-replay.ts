import * as z from 'zod';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import {
  covers,
  formatDuty,
  encodeWatermark,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import type { getJson } from '../../shared/rpc/http.ts';
import { rpcReply } from '../protocol/reply.ts';
import { lacksVoteFrom, parseAwaitedRound, type AwaitedRound } from '../protocol/round.ts';

/**
 * Makes a new holder's node request its votes again. A node requests each vote only once. Its
 * requests as a standby were refused, so a round that needs this vote never ends. A restarted node
 * replays the round and repeats its requests.
 */

/** From a node's `/status`: the voting power of its signer's key. */
const votingPower = rpcReply({
  validator_info: z.object({ voting_power: z.string().regex(/^\d{1,19}$/) }),
});

/**
 * The round is inspected after the head has stalled for `stalledMs`. The node is restarted once the
 * vote has been missing for `missingMs`.
 */
const stalledMs = durationMs(5_000);
const missingMs = durationMs(1_000);
/** A restart that did not help is retried this long after the node is back. */
const retryMs = durationMs(120_000);

export interface VoteReplayOptions {
  readonly clock: Clock;
  /** The URL of the node's own RPC. */
  readonly rpc: string;
  readonly fetchJson: typeof getJson;
  /** The validator's address, in upper-case hex. */
  readonly address: string;
  /** Restarts the node if it is running. */
  readonly restart: () => Promise<unknown>;
}

export class VoteReplay {
  readonly #options: VoteReplayOptions;
  #head: { readonly height: number; readonly sinceMs: MonotonicMs } | null = null;
  #missing: { readonly duty: string; readonly sinceMs: MonotonicMs } | null = null;
  /** The vote for which the node was last restarted. */
  #restartedFor: string | null = null;

  constructor(options: VoteReplayOptions) {
    this.#options = options;
  }

  /** Records the node's height, on both holder and standby. */
  recordHeight(height: number | null): void {
    if (height === null || height === this.#head?.height) return;
    this.#head = { height, sinceMs: this.#options.clock.monotonicMs() };
    this.#missing = null;
  }

  async #findMissingVote(height: number, signal: AbortSignal): Promise<AwaitedRound | null> {
    const { fetchJson, rpc, address } = this.#options;
    const round = await fetchJson(rpc, '/consensus_state', signal).then(
      parseAwaitedRound,
      logAndReturn('Reading the consensus round', null),
    );
    return round?.duty.height === height + 1 && lacksVoteFrom(round, address) ? round : null;
  }

  /** A jailed or unbonded validator owes no vote. */
  async #isInSet(signal: AbortSignal): Promise<boolean> {
    const { fetchJson, rpc } = this.#options;
    const status = votingPower.safeParse(
      await fetchJson(rpc, '/status', signal).catch(logAndReturn('Reading the voting power', null)),
    );
    return !status.success || Number(status.data.validator_info.voting_power) > 0;
  }

  /**
   * Call while the gate is open.
   * @param last this node's watermark, below which it signs nothing.
   * @returns why this validator cannot give the vote that the chain needs, or null.
   */
  async check(last: Watermark | null, signal: AbortSignal): Promise<Distress | null> {
    const { clock, restart } = this.#options;
    const head = this.#head;
    if (head === null || elapsedMs(head.sinceMs, clock.monotonicMs()) < stalledMs) return null;
    const round = await this.#findMissingVote(head.height, signal);
    const nowMs = clock.monotonicMs();
    const duty = round && encodeWatermark(round.duty);
    if (round === null || duty === null) {
      this.#missing = null;
      return null;
    }
    if (this.#missing?.duty !== duty) this.#missing = { duty, sinceMs: nowMs };
    const missingForMs = elapsedMs(this.#missing.sinceMs, nowMs);
    if (missingForMs < missingMs || !(await this.#isInSet(signal))) return null;
    const wasRestarted = this.#restartedFor === duty;
    const refused = last !== null && covers(last, round.duty);
    // The last duty itself is worth one restart: if it is requested with identical content, its
    // signature is repeated.
    if (refused && (wasRestarted || encodeWatermark(last) !== duty)) {
      const message = [
        `the chain waits for this validator's vote of ${formatDuty(round.duty)},`,
        `and this node signs nothing up to ${formatDuty(last)}. Next: baton status VALIDATOR`,
      ].join(' ');
      return { code: 'FloorHolds', message };
    }
    if (!wasRestarted || missingForMs >= retryMs) {
      this.#restartedFor = duty;
      this.#missing = null;
      void restart();
    }
    return null;
  }
}
