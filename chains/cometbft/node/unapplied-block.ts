import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { getJson } from '../../shared/rpc/http.ts';
import { parsePosition } from '../protocol/round.ts';

/**
 * Detects a node that has stored a block and failed to apply it, as an old binary does at an upgrade
 * height or at `halt-height`. Its consensus has ended, but the process keeps running, stays
 * connected to its signer, and shows that block in `/status` with `catching_up: false`. Only
 * `/consensus_state` differs: it has not moved on to the next height.
 */

/** Watch reacts to a stalled chain after 5 s, so the guard must know before that. */
const stalledMs = durationMs(3_000);
/** A node that is still applying the block does not respond, and must not delay the report. */
const timeoutMs = durationMs(500);

interface UnappliedBlockOptions {
  readonly clock: Clock;
  readonly rpc: string;
  readonly fetchJson: typeof getJson;
}

export class UnappliedBlock {
  readonly #options: UnappliedBlockOptions;
  #head: { readonly height: number; readonly sinceMs: MonotonicMs | null } | null = null;
  /** Whether the node has applied that block, or null if unknown. */
  #isApplied: boolean | null = null;

  constructor(options: UnappliedBlockOptions) {
    this.#options = options;
  }

  /** @param height the newest block of a node that says that it is synced. */
  async check(height: number, signal: AbortSignal): Promise<Distress | null> {
    const { clock, rpc, fetchJson } = this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#head?.height !== height) {
      // A guard that has just started does not know how long the node has been at this height.
      this.#head = { height, sinceMs: this.#head === null ? null : nowMs };
      this.#isApplied = null;
    }
    const { sinceMs } = this.#head;
    if (this.#isApplied !== true && (sinceMs === null || elapsedMs(sinceMs, nowMs) >= stalledMs)) {
      const deadline = AbortSignal.any([signal, clock.timeout(timeoutMs)]);
      this.#isApplied = await fetchJson(rpc, '/consensus_state', deadline)
        .then((value) => parsePosition(value).height > height)
        .catch(logAndReturn('Reading the consensus round', this.#isApplied));
    }
    if (this.#isApplied !== false) return null;
    return {
      code: 'BlockNotApplied',
      message: `the node has stored block ${height} but cannot apply it. At an upgrade height, start the new binary; otherwise look for CONSENSUS FAILURE in its log.`,
    };
  }
}
