import {
  durationMs,
  elapsedMs,
  type DurationMs,
  type MonotonicMs,
} from '../../core/safety/time.ts';

/**
 * Tracks whether other watchers keep increasing their sequence number. A stored number alone does
 * not show that a watcher is alive.
 */

/** More rounds than any watcher runs before the next one takes over. */
const maxRounds = 1_000_000;

/**
 * A number that increases while a watcher is alive. Each takeover restarts the round count under a
 * higher generation. A missing item is lower than any real value.
 */
export const getSequence = (
  watcher: { readonly generation: number; readonly round: number } | undefined,
): number => (watcher === undefined ? -1 : watcher.generation * maxRounds + watcher.round);

interface Sequenced {
  readonly sequence: number;
}

interface Heartbeat<T> {
  readonly latest: T;

  readonly firstMs: MonotonicMs;
  readonly increasedMs: MonotonicMs | null;
}

export class HeartbeatTracker<T extends Sequenced> {
  readonly #withinMs: DurationMs;
  readonly #heartbeats = new Map<string, Heartbeat<T>>();

  /** @param withinMs a watcher is alive if its number increased within this time. */
  constructor(withinMs: number) {
    this.#withinMs = durationMs(withinMs);
  }

  record(key: string, value: T, atMs: MonotonicMs): void {
    const previous = this.#heartbeats.get(key);
    if (!previous) this.#heartbeats.set(key, { latest: value, firstMs: atMs, increasedMs: null });
    else if (value.sequence > previous.latest.sequence) {
      this.#heartbeats.set(key, { ...previous, latest: value, increasedMs: atMs });
    } else {
      this.#heartbeats.set(key, { ...previous, latest: value });
    }
  }

  /** `unknown` means that the watcher has not been observed for long enough. */
  getState(key: string, atMs: MonotonicMs): 'alive' | 'silent' | 'unknown' {
    const previous = this.#heartbeats.get(key);
    if (!previous) return 'unknown';
    if (previous.increasedMs !== null && elapsedMs(previous.increasedMs, atMs) < this.#withinMs)
      return 'alive';
    return elapsedMs(previous.firstMs, atMs) < this.#withinMs ? 'unknown' : 'silent';
  }
}
