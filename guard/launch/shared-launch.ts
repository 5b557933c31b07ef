import type { ClientLaunch } from '../../chains/interface/node/launch.ts';

interface LaunchSource {
  readonly read: () => Promise<ClientLaunch>;
  readonly readRunId: () => Promise<string>;
}

/** A reading starts several programs, so the guard's other checks reuse that of the key inventory. */
export class SharedLaunch {
  readonly #source: LaunchSource;
  #latest: ClientLaunch | null = null;
  #pending: Promise<ClientLaunch> | null = null;

  constructor(source: LaunchSource) {
    this.#source = source;
  }

  /** Always reads the unit. */
  async read(): Promise<ClientLaunch> {
    const launch = await this.#source.read();
    const last = this.#latest;
    // A container runtime that fails now must not hide what it has shown of the same run.
    this.#latest =
      launch.isUnanswered && last !== null && last.runId === launch.runId
        ? { ...last, gaps: launch.gaps }
        : launch;
    return launch;
  }

  /** The latest reading, unless the unit has been started since. */
  async readRecent(): Promise<ClientLaunch> {
    const runId = await this.#source.readRunId();
    if (this.#latest?.runId === runId) return this.#latest;
    this.#pending ??= this.read().finally(() => (this.#pending = null));
    return this.#pending;
  }
}
