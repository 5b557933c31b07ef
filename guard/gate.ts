import type { Activation, Driver } from '../chains/interface/node/driver.ts';
import { NotReadyError } from '../core/guard/distress.ts';
import type { Term } from '../core/safety/ids.ts';
import { durationMs } from '../core/safety/time.ts';
import type { GuardOptions } from './options.ts';

/** `closing` lasts until a demotion has been verified. */
type GatePhase = 'closed' | 'opening' | 'open' | 'closing';

type GateOptions = Pick<GuardOptions, 'config' | 'clock' | 'log' | 'succession' | 'setStartLock'>;

/** Gives the driver the key and takes it away, and records for the next guard which was last. */
export class Gate {
  readonly #driver: Driver;
  readonly #options: GateOptions;
  #phase: GatePhase = 'closed';
  #isActivated = false;
  #isStartReserved = false;
  #hasStartedClient = false;

  constructor(driver: Driver, options: GateOptions) {
    this.#driver = driver;
    this.#options = options;
  }

  get phase(): GatePhase {
    return this.#phase;
  }

  /** The activation that is under way has got as far as the client's start. */
  get hasStartedClient(): boolean {
    return this.#phase === 'opening' && this.#hasStartedClient;
  }

  #enter(phase: Exclude<GatePhase, 'open'>): void {
    this.#phase = phase;
    this.#hasStartedClient = false;
    const { usedRun } = this.#driver;
    this.#options.succession?.record(phase === 'closed' ? { kind: 'keyless', usedRun } : null);
    if (phase !== 'closing') this.#lockStart(phase === 'opening');
  }

  /** From an activation to its demotion, a new run would find the old key and watermark. */
  #lockStart(isActivated: boolean): void {
    this.#isActivated = isActivated;
    this.#options.setStartLock?.(this.#isStartLocked);
  }

  get #isStartLocked(): boolean {
    const { keyMode, runsOnce = keyMode === 'cold' } = this.#driver;
    return runsOnce && (this.#isActivated || this.#isStartReserved);
  }

  /** Keeps the start lock between two activations too. */
  reserveStart(isReserved: boolean): void {
    const wasLocked = this.#isStartLocked;
    this.#isStartReserved = isReserved;
    if (wasLocked !== this.#isStartLocked) this.#options.setStartLock?.(!wasLocked);
  }

  /** Lifts the start lock for a start that the driver has ordered. */
  async startClient(start: () => Promise<boolean>): Promise<boolean> {
    this.#hasStartedClient = true;
    this.#options.setStartLock?.(false);
    try {
      return await start();
    } finally {
      this.#options.setStartLock?.(this.#isStartLocked);
    }
  }

  /** @returns the term in which the previous guard left the client signing, or null. */
  inherit(): Term | null {
    const client = this.#options.succession?.inherited;
    if (!client || !this.#driver.inherit) return null;
    this.#driver.inherit(client);
    if (client.kind === 'keyless') return null;
    this.#phase = 'opening';
    this.#lockStart(true);
    return client.term;
  }

  /** Call `confirmOpen`, `close` or `onOpenFailed` next. */
  activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#enter('opening');
    return this.#driver.activate(activation, signal);
  }

  /** @param options.mayOutliveGuard nobody takes this guard's silence for the client's. */
  confirmOpen(term: Term, { mayOutliveGuard }: { readonly mayOutliveGuard: boolean }): void {
    this.#phase = 'open';
    const run = this.#driver.keyRun ?? null;
    this.#options.succession?.record(mayOutliveGuard ? { kind: 'signing', term, run } : null);
  }

  onOpenFailed(error: unknown): void {
    this.#driver.closeGate();
    this.#enter(error instanceof NotReadyError ? 'closed' : 'closing');
  }

  /** Takes effect at once in this process. A client that has the key needs `demote` too. */
  close(): void {
    this.#driver.closeGate();
    if (this.#phase !== 'closed') this.#enter('closing');
  }

  /** @throws Error unless it has verified that nothing can sign. */
  async demote(): Promise<void> {
    const { clock, config, log } = this.#options;
    const wasClosed = this.#phase === 'closed';
    this.#driver.closeGate();
    this.#enter('closing');
    // A stop may take longer than `stopMs`. It is still verified.
    await this.#driver.demote(clock.timeout(durationMs(config.timing.stopMs * 4)));
    this.#enter('closed');
    if (!wasClosed) log('The gate is closed: this node cannot sign, and its key is wiped.');
  }
}
