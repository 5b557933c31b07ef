import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';

/**
 * When the chain was last seen to name the keys of this node nowhere. What the stash sets counts
 * from the session after next, so for a session after that the node can author nothing, and may be
 * started after a reboot without asking.
 */

/** A session of Kusama has an hour, one of Polkadot four. */
const holdsMs = durationMs(50 * 60_000);
const againMs = durationMs(60_000);

export class Unnamed {
  readonly #file: string;
  readonly #clock: Pick<Clock, 'epochMs'>;
  #seenMs: number | null = null;

  constructor(of: { readonly stateDir: string; readonly clock: Pick<Clock, 'epochMs'> }) {
    this.#file = join(of.stateDir, 'unnamed');
    this.#clock = of.clock;
  }

  #isWithin(lengthMs: DurationMs): boolean {
    const age = this.#clock.epochMs() - (this.#seenMs ?? this.#read());
    return age >= 0 && age < lengthMs;
  }

  #read(): number {
    try {
      return Number(readFileSync(this.#file, 'utf8'));
    } catch {
      return Number.NaN;
    }
  }

  /** True while it surely can author nothing. */
  get holds(): boolean {
    return this.#isWithin(holdsMs);
  }

  /** It is time to look again. */
  get isOld(): boolean {
    return !this.#isWithin(againMs);
  }

  /** Just now. A disk that takes nothing costs a question after the next reboot. */
  note(isUnnamed: boolean): void {
    this.#seenMs = isUnnamed ? this.#clock.epochMs() : null;
    try {
      if (this.#seenMs === null) {
        rmSync(this.#file, { force: true });
      } else {
        replaceDurably({
          file: this.#file,
          temporary: `${this.#file}.tmp`,
          text: String(this.#seenMs),
          what: 'what the chain names',
        });
      }
    } catch {
      // It is only asked for again.
    }
  }
}
