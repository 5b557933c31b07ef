import type { CrashBackoff } from '../../chains/shared/node/crash-backoff.ts';
import type { Activation, Driver } from '../../chains/interface/node/driver.ts';
import { NotReadyError, type Distress } from '../../core/guard/distress.ts';
import type { Term } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { withoutRestartMark } from '../../core/safety/restart.ts';
import type { Gate } from './gate.ts';
import type { KeptKey } from './kept-key.ts';
import { checkOpening } from './open-checks.ts';
import { describeOpenFailure, type OpenFailure } from './open-failure.ts';
import type { GuardOptions } from './options.ts';
import type { ReportFields } from '../reporting/reporter.ts';

interface OpeningGuard {
  readonly options: GuardOptions;
  readonly driver: Driver;
  readonly gate: Gate;
  readonly keptKey: KeptKey;
  /** Each term has its own. */
  getBackoff(): CrashBackoff;
  maySignIn(term: Term): boolean;
  /** Makes the next read of the lease try again. */
  dropTerm(term: Term): void;
  report(changes: Partial<ReportFields>): Promise<void>;
  tryReport(): Promise<boolean>;
  log(message: string): void;
}

/** Opens the gate in a term that the node holds: gets the key, declares the term and activates. */
export class Opener {
  readonly #guard: OpeningGuard;
  #failure: OpenFailure | null = null;
  #hasFailedAfterStart = false;
  /** The last term that this guard process began anew, unless the client may have lost its record. */
  #declaredTerm: Term | null = null;

  constructor(guard: OpeningGuard) {
    this.#guard = guard;
  }

  /**
   * Why the gate has failed to open. Null while another attempt has got past that failure, because
   * Verify would otherwise take the key from a client that is merely slow to start.
   */
  get distress(): Distress | null {
    if (this.#guard.gate.hasStartedClient && !this.#hasFailedAfterStart) return null;
    return this.#failure?.distress ?? null;
  }

  /** The lease names another holder. */
  onReplaced(): void {
    if (this.#failure?.isTemporary === true) this.#failure = null;
  }

  async open(term: Term, lease: Lease, signal: AbortSignal): Promise<void> {
    const guard = this.#guard;
    const { options, driver, gate } = guard;
    const backoff = guard.getBackoff();
    const { reporter } = options;
    const isCold = driver.keyMode === 'cold';
    let isReopening = false;
    try {
      const { declaration, startingWatermark, restart } = await checkOpening(options, driver, {
        term,
        lease,
      });
      isReopening = reporter.lastReport?.armedTerm === term && this.#declaredTerm !== term;
      const isResumed = isReopening || restart !== null;
      if (!isResumed) this.#declaredTerm = term;
      const keptKey = guard.keptKey.copy(term);
      const key = keptKey ?? (await options.openKey(withoutRestartMark(lease), signal));
      try {
        options.persistTerm?.(term);
        const stated = lease.sealed?.handover;
        const handover = stated === undefined ? null : Buffer.from(stated, 'base64');
        driver.prepare(startingWatermark, term, handover, restart?.since);
        // The table must have this guard's declaration for the term before the first signature. A
        // key is kept only after that.
        if (keptKey === null) await guard.report({ ...declaration, signing: false });
        if (!guard.maySignIn(term)) {
          guard.dropTerm(term);
          return;
        }
        // A guard that is the signer has the key anyway, whatever its node does.
        if (reporter.isUnarmed && options.unit) guard.keptKey.keep(term, key);
        await this.#activate({ key, floor: startingWatermark, term, isResumed, handover }, signal);
      } finally {
        key.fill(0);
      }
      if (isCold) backoff.onStarted();
      if (gate.phase !== 'opening' || !guard.maySignIn(term)) {
        guard.dropTerm(term);
        gate.close();
        return;
      }
      gate.confirmOpen({ term, floor: startingWatermark }, { mayOutliveGuard: reporter.isUnarmed });
      this.#failure = null;
      void options.unit?.audit();
      guard.log(`The gate is open in term ${term}.`);
      await guard.tryReport();
    } catch (error) {
      guard.dropTerm(term);
      // A new guard has not seen the crash that the previous one was recovering from.
      const isRestart =
        backoff.isDown || (isReopening && lease.phase === 'HELD' && gate.hasStartedClient);
      // A failed restart is reported only during this term. After a failover, quarantine decides.
      if (isCold && isRestart && !(error instanceof NotReadyError)) {
        backoff.onFailedStart((error as Error).message);
      } else {
        const isRechecked = gate.phase !== 'closed' && driver.keyMode === 'hot';
        const wasInterrupted = gate.phase === 'closing';
        this.#failure = describeOpenFailure(error, isRechecked || wasInterrupted);
        this.#hasFailedAfterStart = gate.hasStartedClient;
      }
      gate.onOpenFailed(error);
      throw error;
    }
  }

  /**
   * A client that is started with the key may lose its record at any later end, which no health check
   * need see. So the term then continues as a resumed one. The other drivers track that themselves.
   */
  async #activate(activation: Activation, signal: AbortSignal): Promise<void> {
    const { driver, gate } = this.#guard;
    const declaredTerm = this.#declaredTerm;
    if (driver.keyMode === 'cold') this.#declaredTerm = null;
    try {
      await gate.activate(activation, signal);
    } catch (error) {
      if (error instanceof NotReadyError) this.#declaredTerm = declaredTerm;
      throw error;
    }
  }
}
