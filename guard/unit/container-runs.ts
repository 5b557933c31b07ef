import type { Container } from '../../adapters/os/containers.ts';
import type { ContainerRun } from '../../chains/shared/node/unit-monitor.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';

/** Each listing starts several processes. */
const minListIntervalMs = 1_000;

interface ContainerRunsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Null if the unit has no container, or the runtime fails. Never rejects. */
  readonly list: () => Promise<readonly Container[] | null>;
  readonly hasProcess: (pid: number) => boolean;
}

interface Followed extends ContainerRun {
  readonly invocation: string | null;
  /** The last that were seen running. */
  readonly known: readonly Container[];
}

const unseen = { known: [], restarts: 0, hasEnded: false };

/** One that has finished and is still listed only prepared the start, as an init container does. */
const isRestarted = (earlier: Container, listed: readonly Container[]): boolean => {
  const pid = listed.find(({ id }) => id === earlier.id)?.pid;
  return pid !== 0 && pid !== earlier.pid;
};

/**
 * Notices `docker stop` and `docker restart` under a unit that stays active meanwhile. It asks the
 * runtime only once the known processes are gone, and in the background, because a runtime may hang.
 */
export class ContainerRuns {
  readonly #options: ContainerRunsOptions;
  #followed: Followed = { ...unseen, invocation: null };
  #listedMs: MonotonicMs | null = null;
  #isListing = false;

  constructor(options: ContainerRunsOptions) {
    this.#options = options;
  }

  follow(invocation: string | null, isActive: boolean): ContainerRun {
    const { clock, hasProcess } = this.#options;
    if (invocation !== null && invocation !== this.#followed.invocation) {
      this.#followed = { ...unseen, invocation };
    }
    const isDue =
      this.#listedMs === null ||
      elapsedMs(this.#listedMs, clock.monotonicMs()) >= minListIntervalMs;
    if (
      isActive &&
      isDue &&
      !this.#isListing &&
      !this.#followed.known.some(({ pid }) => hasProcess(pid))
    ) {
      void this.#refresh();
    }
    return this.#followed;
  }

  async #refresh(): Promise<void> {
    const before = this.#followed;
    this.#isListing = true;
    // The known processes are gone, so their run has ended unless the runtime shows a new one.
    const listed = (await this.#options.list()) ?? [];
    this.#isListing = false;
    this.#listedMs = this.#options.clock.monotonicMs();
    if (before !== this.#followed) return;
    const running = listed.filter(({ pid }) => pid > 0);
    if (running.length === 0) {
      this.#followed = { ...before, hasEnded: before.known.length > 0 };
      return;
    }
    const isNewRun = before.known.some((earlier) => isRestarted(earlier, listed));
    const restarts = before.restarts + (isNewRun ? 1 : 0);
    this.#followed = { ...before, known: running, restarts, hasEnded: false };
  }
}
