import { systemClock } from '../../adapters/os/clock.ts';
import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { hangMs } from './wait.ts';

/** For code that uses real sockets or processes: the real clock, on which only a hang times out. */
export const patientClock: Clock = {
  ...systemClock,
  timeout: () => systemClock.timeout(durationMs(hangMs)),
};

/** A clock's timeouts, which end when the test says so: usually once its server has fallen silent. */
export class ManualTimeouts {
  readonly #pending = new Map<AbortController, DurationMs>();

  readonly timeout: Clock['timeout'] = (length) => {
    const controller = new AbortController();
    this.#pending.set(controller, length);
    return controller.signal;
  };

  expire({ shorterThanMs = Infinity } = {}): void {
    for (const [controller, length] of new Map(this.#pending)) {
      if (length >= shorterThanMs) continue;
      this.#pending.delete(controller);
      controller.abort(
        new DOMException('The operation was aborted due to timeout', 'TimeoutError'),
      );
    }
  }
}
