import { BatonError } from '../../../core/errors.ts';
import type { Output } from '../../io/output.ts';

/** While the validator is down, every end of `baton protect` says so. */

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

export class Outage {
  #notice: readonly string[] = [];
  #isOngoing = false;
  readonly #output: Output;

  constructor(output: Output) {
    this.#output = output;
  }

  /** That it is down or may be, and the commands to continue and to go back. Empty while it signs. */
  get notice(): readonly string[] {
    return this.#notice;
  }

  /** The hand-over has stopped it, so the checks before the stop are left out. */
  get isOngoing(): boolean {
    return this.#isOngoing;
  }

  begin(notice: readonly string[]): void {
    this.#notice = notice;
    this.#isOngoing = true;
  }

  /** A suspicion is printed like an outage, but skips no check. */
  suspect(notice: readonly string[]): void {
    this.#notice = notice;
  }

  end(): void {
    this.#notice = [];
    this.#isOngoing = false;
  }

  print(): void {
    for (const line of this.notice) this.#output.progress(line);
  }

  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (this.notice.length > 0) this.#output.progress('');
    this.print();
    // This listener is gone now, so the signal ends the process.
    process.kill(process.pid, signal);
  };

  /** Adds the notice to an error of the work, and prints it if a signal ends the process. */
  async reportDuring<T>(work: () => Promise<T>): Promise<T> {
    for (const signal of signals) process.once(signal, this.#onSignal);
    try {
      return await work();
    } catch (error) {
      if (this.notice.length > 0 && error instanceof BatonError) {
        const { code, message, field, reason, cause } = error;
        const fix = [error.fix, ...this.notice].join('\n');
        throw new BatonError(code, message, { field, reason, cause, fix });
      }
      this.print();
      throw error;
    } finally {
      for (const signal of signals) process.off(signal, this.#onSignal);
    }
  }
}
