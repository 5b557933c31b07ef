import type { Container } from '../adapters/os/containers.ts';
import type { ContainerRun } from '../chains/unit-monitor.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../core/safety/time.ts';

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
  readonly pids: readonly number[];
}

const unseen = { pids: [], restarts: 0, hasEnded: false };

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
    if (isActive && isDue && !this.#isListing && !this.#followed.pids.some(hasProcess)) {
      void this.#refresh();
    }
    return this.#followed;
  }

  async #refresh(): Promise<void> {
    const before = this.#followed;
    this.#isListing = true;
    const containers = await this.#options.list();
    this.#isListing = false;
    this.#listedMs = this.#options.clock.monotonicMs();
    if (before !== this.#followed) return;
    const hasRun = before.pids.length > 0;
    const pids = (containers ?? []).map(({ pid }) => pid).filter((pid) => pid > 0);
    if (pids.length === 0) {
      this.#followed = { ...before, hasEnded: hasRun };
      return;
    }
    const isRestarted = hasRun && !pids.some((pid) => before.pids.includes(pid));
    const restarts = before.restarts + (isRestarted ? 1 : 0);
    this.#followed = { ...before, pids, restarts, hasEnded: false };
  }
}
