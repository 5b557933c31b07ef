import type { Activation, Driver, SigningClient } from '../../chains/interface/node/driver.ts';
import { NotReadyError } from '../../core/guard/distress.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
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
  #isStartingClient = false;
  /** Null until this guard has set or lifted the lock. */
  #isStartLocked: boolean | null = null;
  #hasStartedClient = false;
  /** What the next guard may adopt. */
  #signing: SigningClient | null = null;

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
    this.#signing = null;
    this.#hasStartedClient = false;
    const { usedRun } = this.#driver;
    this.#options.succession?.record(phase === 'closed' ? { kind: 'keyless', usedRun } : null);
    if (phase !== 'closing') this.#lockStart(phase === 'opening');
  }

  /** From an activation to its demotion, a new run would find the old key and watermark. */
  #lockStart(isActivated: boolean): void {
    this.#isActivated = isActivated;
    this.updateStartLock();
  }

  get #runsOnce(): boolean {
    const { keyMode, runsOnce = keyMode === 'cold' } = this.#driver;
    return runsOnce;
  }

  /** Call it whenever the driver may have learned more about its client. */
  updateStartLock(): void {
    const isReserved =
      this.#isActivated || this.#isStartReserved || this.#driver.signsOnStart === true;
    const isLocked = this.#runsOnce && isReserved && !this.#isStartingClient;
    if (isLocked === this.#isStartLocked) return;
    this.#options.setStartLock?.(isLocked);
    this.#isStartLocked = isLocked;
  }

  /** Keeps the start lock between two activations too. */
  reserveStart(isReserved: boolean): void {
    this.#isStartReserved = isReserved;
    this.updateStartLock();
  }

  /** Lifts the start lock for a start that the driver has ordered. */
  async startClient(start: () => Promise<boolean>): Promise<boolean> {
    this.#hasStartedClient = true;
    this.#isStartingClient = true;
    try {
      this.updateStartLock();
      return await start();
    } finally {
      this.#isStartingClient = false;
      this.updateStartLock();
    }
  }

  /** @returns the client if the previous guard left it signing. Call `adopt` or `demote` next. */
  inherit(): SigningClient | null {
    const client = this.#options.succession?.inherited;
    if (!client || !this.#driver.inherit) return null;
    this.#driver.inherit(client);
    if (client.kind === 'keyless') return null;
    this.#phase = 'opening';
    this.#lockStart(true);
    return client;
  }

  adopt(client: SigningClient): void {
    this.#phase = 'open';
    this.#signing = client;
    if (client.floor) this.#driver.onAdopted?.(client.floor);
  }

  /** Completes the record of an earlier release with the lease's starting watermark. */
  onFloorRead(floor: Watermark): void {
    if (this.#signing === null || this.#signing.floor) return;
    this.#driver.onAdopted?.(floor);
    this.#recordSigning({ ...this.#signing, floor });
  }

  /** Follows a client that may restart within one activation. */
  onRunAllowed(run: string): void {
    if (this.#signing === null || this.#runsOnce || this.#signing.run === run) return;
    this.#recordSigning({ ...this.#signing, run });
  }

  #recordSigning(client: SigningClient | null): void {
    this.#signing = client;
    this.#options.succession?.record(client);
  }

  /** Call `confirmOpen`, `close` or `onOpenFailed` next. */
  activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#enter('opening');
    return this.#driver.activate(activation, signal);
  }

  /** @param options.mayOutliveGuard nobody takes this guard's silence for the client's. */
  confirmOpen(
    { term, floor }: Pick<SigningClient, 'term' | 'floor'>,
    { mayOutliveGuard }: { readonly mayOutliveGuard: boolean },
  ): void {
    this.#phase = 'open';
    const run = this.#runsOnce ? (this.#driver.keyRun ?? null) : null;
    this.#recordSigning(mayOutliveGuard ? { kind: 'signing', term, run, floor } : null);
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
