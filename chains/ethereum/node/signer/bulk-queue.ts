import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import type { SigningRequest } from './duties.ts';

/**
 * A client requests some signatures for all its keys at once, and well ahead of need. They are signed
 * one in each turn of the event loop, so that a block or a vote waits for only one of them.
 */

/** The more urgent first. Some clients attest only once they have their selection proof. */
const bulkTypes: readonly (readonly SigningRequest['type'][])[] = [
  ['AGGREGATION_SLOT', 'SYNC_COMMITTEE_SELECTION_PROOF'],
  ['VALIDATOR_REGISTRATION', 'PROPOSER_PREFERENCES'],
];
/** Each signature earns a millisecond of pause, so that no flood of connections starves them. */
const maxPauseMs = 250;

export class BulkQueue {
  readonly #clock: Pick<Clock, 'sleep'>;
  readonly #waiting = bulkTypes.map((): (() => void)[] => []);
  #isRunning = false;
  #admissions = 0;
  #pauseLeftMs = maxPauseMs;

  constructor(clock: Pick<Clock, 'sleep'>) {
    this.#clock = clock;
  }

  /** A new connection may bring a vote, and finding its user takes many turns. */
  pauseFor<T>(admission: Promise<T>): Promise<T> {
    this.#admissions += 1;
    return admission.finally(() => (this.#admissions -= 1));
  }

  /** Resolves when this request may be signed. */
  async wait(body: unknown): Promise<void> {
    const { type } = (body ?? {}) as Partial<Pick<SigningRequest, 'type'>>;
    const queue = this.#waiting[bulkTypes.findIndex((types) => type && types.includes(type))];
    if (!queue) return;
    if (!this.#isRunning) setImmediate(this.#takeTurn);
    this.#isRunning = true;
    await new Promise<void>((resolve) => void queue.push(resolve));
  }

  readonly #takeTurn = (): void => {
    const queue = this.#waiting.find(({ length }) => length > 0);
    this.#isRunning = queue !== undefined;
    if (!queue) {
      this.#pauseLeftMs = maxPauseMs;
    } else if (this.#admissions > 0 && this.#pauseLeftMs > 0) {
      this.#pauseLeftMs -= 1;
      void this.#clock.sleep(durationMs(1)).then(this.#takeTurn);
    } else {
      this.#pauseLeftMs = Math.min(maxPauseMs, this.#pauseLeftMs + 1);
      queue.shift()?.();
      setImmediate(this.#takeTurn);
    }
  };
}
