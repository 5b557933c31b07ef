import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { logFailure, logUnlessMissing } from '../../adapters/os/failure-log.ts';
import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';

/**
 * Records when this node's keys were last seen to be unregistered on chain. New keys take effect in
 * the session after next, so the node cannot author for at least one more session. Within that time
 * it may start after a reboot without querying the chain. Once the keys are registered, the time is
 * 0 until the node is activated.
 */

/** A session lasts one hour on Kusama, and four on Polkadot. */
const validForMs = durationMs(50 * 60_000);
const refreshMs = durationMs(60_000);

export class UnregisteredCache {
  readonly #file: string;
  readonly #clock: Pick<Clock, 'epochMs'>;
  #seenMs: number | null = null;

  constructor(options: { readonly stateDir: string; readonly clock: Pick<Clock, 'epochMs'> }) {
    this.#file = join(options.stateDir, 'unnamed');
    this.#clock = options.clock;
  }

  #isWithin(lengthMs: DurationMs): boolean {
    const seenMs = this.#seenMs ?? this.#read();
    const age = this.#clock.epochMs() - seenMs;
    return seenMs > 0 && age >= 0 && age < lengthMs;
  }

  #read(): number {
    try {
      return Number(readFileSync(this.#file, 'utf8'));
    } catch (error) {
      logUnlessMissing('Reading the registration cache', error);
      return Number.NaN;
    }
  }

  /** True while the node certainly cannot author. */
  get isValid(): boolean {
    return this.#isWithin(validForMs);
  }

  /** If its keys are registered now, the stash has chosen it since it was last the holder. */
  get wasUnregistered(): boolean {
    return (this.#seenMs ?? this.#read()) >= 0;
  }

  get needsRefresh(): boolean {
    return !this.#isWithin(refreshMs);
  }

  /** Records the result of a check made just now. */
  record(isUnregistered: boolean): void {
    if (isUnregistered) this.#save(this.#clock.epochMs());
    else if (this.wasUnregistered && this.#seenMs !== 0) this.#save(0);
  }

  onActivated(): void {
    this.#save(null);
  }

  #save(seenMs: number | null): void {
    this.#seenMs = seenMs;
    try {
      if (this.#seenMs === null) {
        rmSync(this.#file, { force: true });
      } else {
        replaceDurably({
          file: this.#file,
          temporary: `${this.#file}.tmp`,
          text: String(this.#seenMs),
          description: 'the registration cache',
        });
      }
    } catch (error) {
      // A failed write only means that the chain must be queried again after a reboot.
      logFailure('Saving the registration cache', error);
    }
  }
}
