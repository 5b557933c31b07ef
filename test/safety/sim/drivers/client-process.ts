import type { MainProcess } from '../operator/systemd.ts';
import type { Client } from './network.ts';
import type { After, ExitStatus, Signal } from '../../../../local/systemd/host.ts';

/** The life of any client's process: a start in stages, slow calls, a slow stop, and a crash. */

/**
 * While it is `loading`, its RPC is closed. While it is `replaying`, its head stands still. Once it
 * is `hung`, it accepts requests, answers none, and ends only on SIGKILL.
 */
export type Stage = 'down' | 'loading' | 'replaying' | 'running' | 'hung';
/** A crash loses what the process had queued, and a power cut also what the kernel had. */
export type Ending = 'orderly' | 'crash' | 'power cut';

export interface Pace {
  readonly loadMs: number;
  readonly replayMs: number;
  /** From SIGTERM to its exit. It signs until then. */
  readonly stopMs: number;
  /** How long an admin call takes. */
  readonly adminMs: number;
}

export const instantPace: Pace = { loadMs: 0, replayMs: 0, stopMs: 0, adminMs: 0 };
/** The kernel frees a killed process's memory before systemd sees it exit. */
const reapMs = 100;
const hangPollMs = 250;
const failedStartMs = 500;

export class ClientProcess implements MainProcess {
  readonly client: Client;
  stage: Stage = 'down';
  pace = instantPace;
  /** Since the run's first event. */
  starts = 0;
  pid = 0;
  isStopping = false;
  /** Each start ends at once, as with a corrupt database. */
  isBroken = false;
  #hangs = 0;
  #onExit: (status: ExitStatus) => void = () => undefined;
  readonly #after: After;
  readonly #log: (message: string) => void;
  /** Each ends a call that is waiting. */
  readonly #calls = new Set<(isServed: boolean) => void>();

  constructor(options: {
    after: After;
    log: (message: string) => void;
    createClient: (process: ClientProcess) => Client;
  }) {
    this.#after = options.after;
    this.#log = options.log;
    this.client = options.createClient(this);
  }

  get commandLine(): string {
    return this.client.commandLine;
  }

  get isServing(): boolean {
    return (this.stage === 'replaying' || this.stage === 'running') && !this.isStopping;
  }

  /** Runs `action` later, unless this process has ended by then. */
  #later(lengthMs: number, action: () => void): void {
    const { pid } = this;
    this.#after(lengthMs, () => {
      if (pid === this.pid && this.stage !== 'down') action();
    });
  }

  #enter(stage: Exclude<Stage, 'down'>): void {
    this.stage = stage;
    this.#log(`is ${stage}`);
    this.client.onStage(stage);
  }

  start(onExit: (status: ExitStatus) => void, onReady: () => void): void {
    const { loadMs, replayMs } = this.pace;
    this.#onExit = onExit;
    this.starts += 1;
    this.pid += 1;
    this.#hangs = 0;
    this.#enter('loading');
    if (this.isBroken) return this.#later(failedStartMs, () => this.end('orderly', 1));
    this.#later(loadMs, () => {
      this.#enter('replaying');
      onReady();
    });
    this.#later(loadMs + replayMs, () => this.#enter('running'));
  }

  /** A wrapper such as cosmovisor starts the client again, within one run of its unit. */
  relaunch(): void {
    if (!this.isServing) return;
    this.#log('is restarted by its wrapper');
    this.client.onExit('orderly');
    this.start(this.#onExit, () => undefined);
  }

  signal(name: Signal): void {
    if (this.stage === 'down' || (this.stage === 'hung' && name !== 'SIGKILL')) return;
    if (name === 'SIGKILL') this.end('crash', name);
    // A client installs its signal handlers only when it has loaded.
    else if (this.stage === 'loading') this.end('orderly', name);
    else if (name === 'SIGTERM') {
      this.#log('gets SIGTERM');
      this.isStopping = true;
      this.#later(this.pace.stopMs, () => this.end('orderly', 0));
    } else if (this.client.reload) void this.admin(this.client.reload);
    else this.end('crash', name);
  }

  end(ending: Ending, status: ExitStatus): void {
    if (this.stage === 'down') return;
    this.#log(`ends: ${ending}, ${status}`);
    this.stage = 'down';
    this.isStopping = false;
    this.client.onExit(ending);
    for (const endCall of this.#calls) endCall(false);
    this.#after(reapMs, () => this.#onExit(status));
  }

  freeze(): void {
    this.#hangs += 1;
    this.#enter('hung');
  }

  /** Admin calls wait for this long, or until the process ends. */
  hang(lengthMs: number): void {
    this.#hangs += 1;
    this.#later(lengthMs, () => (this.#hangs -= 1));
  }

  /**
   * Serves an admin call. It takes effect even if its caller has given up.
   * @returns null if the process is down, or ends first.
   */
  async admin<T>(action: () => T): Promise<Awaited<T> | null> {
    if (this.stage === 'down') return null;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#calls.add(resolve);
    const serve = (): void => {
      const [first] = this.#calls;
      if (this.#hangs === 0 && first === resolve) resolve(true);
      else this.#later(this.#hangs > 0 ? hangPollMs : 10, serve);
    };
    this.#later(this.pace.adminMs, serve);
    const isServed = await promise;
    this.#calls.delete(resolve);
    return isServed ? await action() : null;
  }
}
