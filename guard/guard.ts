import { DistressError } from '../core/guard/distress.ts';
import { logAndReturn } from '../adapters/os/failure-log.ts';
import { CrashBackoff } from '../chains/crash-backoff.ts';
import type { Driver } from '../chains/driver.ts';
import type { Term } from '../core/safety/ids.ts';
import type { Lease } from '../core/safety/lease.ts';
import {
  maySign,
  createHoldState,
  onDeadline,
  onPromises,
  onRead,
  onRelinquished,
  onUnproven,
  type HoldState,
  type HoldStep,
} from '../core/safety/right-to-sign.ts';
import { durationMs } from '../core/safety/time.ts';
import { maxWatermark, type Watermark } from '../core/safety/watermark.ts';
import { ActionQueue } from './action-queue.ts';
import type { GateState } from './companions/supervisor.ts';
import { KeptKey } from './kept-key.ts';
import type { GuardStatus } from './reporting/metrics.ts';
import { describeOpenFailure } from './open-failure.ts';
import {
  buildDeclaration,
  readHandover,
  isDeclarationChanged,
  type GuardOptions,
} from './options.ts';
import { Pacer } from './reporting/pacer.ts';
import type { GuardView } from './peers/peers.ts';
import { runReportLoop } from './reporting/report-loop.ts';
import { isAcknowledged, type ReportFields } from './reporting/reporter.ts';

/**
 * The guard of a validator with a lease. Each cycle reads the lease, decides with
 * core/safety/right-to-sign.ts, acts, reports, and logs what it did and why.
 */

const defaultDeadlineTickMs = durationMs(25);
/** A daemon may take a long time to become ready. */
const maxActionMs = 60_000;

const formatNewTermAdvice = ({ validator }: GuardOptions['config']): string =>
  `Begin a new term: baton switchover ${validator} (without a standby: baton recover ${validator}).`;

export class Guard {
  readonly #options: GuardOptions;
  readonly #driver: Driver;
  readonly #actions: ActionQueue;
  readonly #pacer: Pacer;
  readonly #keptKey = new KeptKey();
  #hold: HoldState;
  #isOpen = false;
  /** The driver's own switch. It closes at once, and `#isOpen` only after a verified demotion. */
  #gate: 'closed' | 'opening' | 'open' = 'closed';
  #readMs: number | null = null;
  #relinquishingTerm: number = 0;
  #lastMessage = '';
  #lastReason = '';
  #readFailed = false;
  /** The last term that this guard process declared, unless the daemon has crashed since. */
  #declaredTerm: Term | null = null;
  #crashes: { readonly term: Term; readonly backoff: CrashBackoff } | null = null;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#hold = createHoldState(options.config.node, { relinquished: 0, highestTermSeen: 0 });
    this.#actions = new ActionQueue(options.clock, (message) => {
      this.#log(message);
    });
    this.#driver = options.driver(() => this.#maySignNow());
    this.#pacer = new Pacer(options);
  }

  // Under policy `hold`, a table outage does not close the gate. A read that shows a newer term
  // still does.
  #maySignNow(): boolean {
    if (this.#options.reporter.explainUnproven() !== null) return false;
    if (this.#options.reporter.isUnarmed) return this.#hold.term !== null;
    return maySign(this.#hold, this.#options.clock.monotonicMs());
  }

  get status(): GuardStatus {
    const { health, distress } = this.#options.reporter;
    return {
      maySign: this.#gate === 'open' && this.#maySignNow(),
      term: this.#pacer.lease?.term ?? null,
      readMs: this.#readMs,
      health,
      isRefusing: distress !== null,
    };
  }

  get gateState(): GateState {
    if (this.status.maySign) return 'open';
    return this.#pacer.lease && !this.#isHolder ? 'closed' : 'pending';
  }

  #closeGate(): void {
    this.#gate = 'closed';
    this.#driver.closeGate();
  }

  /** Also true for a holder whose gate has closed at its deadline, and that waits to reopen it. */
  get #isHolder(): boolean {
    const { lease } = this.#pacer;
    const { node, term, relinquished } = this.#hold;
    return this.#isOpen || term !== null || (lease?.holder === node && lease.term > relinquished);
  }

  #view(): GuardView {
    const { clock, config } = this.#options;
    return {
      hold: () => this.#hold,
      idle: () => !this.#isOpen && this.#actions.idle,
      readFailed: () => this.#readFailed,
      extend: (round) => {
        this.#hold = onPromises(this.#hold, round, config.timing, clock.monotonicMs());
      },
    };
  }

  /** Logs why the guard holds no term, once for each new reason. */
  #logReason(reason: string): void {
    if (reason === this.#lastReason) return;
    this.#lastReason = reason;
    this.#log(reason);
  }

  #log(message: string): void {
    if (message === this.#lastMessage) return;
    this.#lastMessage = message;
    this.#options.log(message);
  }

  /**
   * Runs until the signal aborts, then closes the gate, demotes the validator and wipes the key. It
   * relinquishes nothing on exit, so that the next guard can continue the term.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { reporter, config } = this.#options;
    const running = this.#driver.run(signal);
    await this.#driver.demote(signal);
    this.#options.onDemoted?.();
    const lastReport = await reporter.start(signal);
    this.#hold = createHoldState(config.node, {
      relinquished: lastReport?.relinquished?.term ?? 0,
      highestTermSeen: lastReport?.floor ?? 0,
    });
    // If the previous guard on this machine has exited, this takes over immediately.
    await this.#tryReport();
    const stopLoops = new AbortController();
    const loopSignal = AbortSignal.any([signal, stopLoops.signal]);
    try {
      await Promise.all([
        this.#readLoop(loopSignal),
        this.#deadlineLoop(loopSignal),
        this.#reportLoop(loopSignal),
        this.#options.peers?.run(this.#view(), loopSignal),
      ]);
    } finally {
      // If one loop throws, the deadline may no longer be enforced, so all loops stop and the gate
      // closes.
      stopLoops.abort();
      this.#closeGate();
      this.#hold = { ...this.#hold, term: null, deadlineMs: null };
      this.#keptKey.wipe();
    }
    await this.#actions.drain();
    await this.#driver.demote(this.#options.clock.timeout(durationMs(config.timing.stopMs * 2)));
    this.#isOpen = false;
    await this.#recordClosed().catch(logAndReturn('Confirming the stop', undefined));
    await running;
  }

  /** The record is a proof for the next guard, so it needs the same checks as a relinquish. */
  async #recordClosed(): Promise<void> {
    await this.#options.unit?.confirmStop();
    this.#options.reporter.recordClosed();
  }

  async #readLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#cycle(signal);
      this.#options.onCycle?.('read');
      await this.#options.clock
        .sleep(
          this.#pacer.getReadDelayMs(this.#isHolder, this.#readFailed),
          AbortSignal.any([signal, this.#pacer.woken]),
        )
        .catch(() => undefined);
    }
  }

  async #cycle(signal: AbortSignal): Promise<void> {
    const { clock, config } = this.#options;
    // The response may be as old as the request, so the deadline counts from here.
    const sentMs = clock.monotonicMs();
    const readSignal = AbortSignal.any([signal, clock.timeout(config.timing.readTimeoutMs)]);
    try {
      const isQuiet = await this.#pacer.isQuiet(this.#hold.term !== null, readSignal);
      const lease = isQuiet ? this.#pacer.lease : await this.#options.readLease(readSignal);
      if (signal.aborted) return;
      this.#readFailed = false;
      this.#readMs = clock.epochMs();
      const step = onRead(this.#hold, { sentMs, lease }, config.timing);
      if (step.action !== 'ignore') {
        this.#options.reporter.lease = lease;
        this.#pacer.onLeaseRead(lease);
        this.#driver.expectKey?.(lease?.candidate === config.node ? lease.version : null);
      }
      this.#applyStep(step, signal);
    } catch (error) {
      if (signal.aborted) return;
      this.#readFailed = true;
      this.#pacer.onFailure();
      this.#log(`The lease cannot be read (${(error as Error).name}).`);
      this.#enforceDeadline(signal);
      // Under policy `hold` the last read stays valid, so a restarted validator gets its key back.
      if (this.#keptKey.term !== null && this.#hold.term === null) {
        const lastRead = { sentMs, lease: this.#pacer.lease };
        this.#applyStep(onRead(this.#hold, lastRead, config.timing), signal);
      }
    }
  }

  async #deadlineLoop(signal: AbortSignal): Promise<void> {
    const { clock, config, deadlineTickMs = defaultDeadlineTickMs } = this.#options;
    while (!signal.aborted) {
      this.#enforceDeadline(signal);
      if (!this.#actions.isStuck(maxActionMs + config.timing.stopMs * 4)) {
        this.#options.onCycle?.('gate');
      }
      await clock.sleep(deadlineTickMs, signal).catch(() => undefined);
    }
  }

  #enforceDeadline(signal: AbortSignal): void {
    if (this.#hold.term === null || this.#maySignNow()) return;
    const unprovenReason = this.#options.reporter.explainUnproven();
    const step =
      unprovenReason === null
        ? onDeadline(this.#hold, this.#options.clock.monotonicMs())
        : onUnproven(this.#hold, unprovenReason);
    this.#applyStep(step, signal);
  }

  #applyStep(step: HoldStep, signal: AbortSignal): void {
    this.#hold = step.state;
    const unprovenReason = this.#options.reporter.explainUnproven();
    const hasLostTerm = step.action !== 'ignore' && step.state.term !== this.#keptKey.term;
    if (hasLostTerm || unprovenReason !== null) this.#keptKey.wipe();
    if (unprovenReason !== null && step.action === 'open') {
      // The lease names this node, but a copy of the machine may run a guard under the same name.
      this.#hold = { ...step.state, term: null, deadlineMs: null };
      this.#logReason(unprovenReason);
      return;
    }
    if (step.action === 'open' && this.#getBackoff(step.state.term)?.isWaiting === true) {
      this.#hold = { ...step.state, term: null, deadlineMs: null };
      return;
    }
    if (step.action !== 'keep' && step.action !== 'ignore') this.#log(step.message);
    if (step.action === 'close') {
      this.#closeGate();
      this.#actions.add('close', () => this.#close());
    }
    const { term } = step.state;
    const { lease } = this.#pacer;
    if (step.action === 'open' && term !== null && lease) {
      const queued = this.#actions.add('open', () => this.#open(term, lease, signal));
      if (!queued) this.#dropTerm(term);
    }
    const termToRelinquish = step.relinquish;
    if (
      termToRelinquish !== null &&
      termToRelinquish > this.#relinquishingTerm &&
      unprovenReason === null
    ) {
      const queued = this.#actions.add('relinquish', () =>
        this.#relinquish(termToRelinquish, signal),
      );
      if (queued) this.#relinquishingTerm = termToRelinquish;
    }
  }

  /** Drops a term that could not be opened, so that the next read tries again. */
  #dropTerm(term: Term): void {
    if (this.#hold.term === term) this.#hold = { ...this.#hold, term: null, deadlineMs: null };
  }

  // A stop may take longer than `stopMs`. It is still verified.
  #stopSignal(): AbortSignal {
    return this.#options.clock.timeout(durationMs(this.#options.config.timing.stopMs * 4));
  }

  async #close(): Promise<void> {
    this.#closeGate();
    await this.#driver.demote(this.#stopSignal());
    this.#isOpen = false;
    this.#log('The gate is closed: this node cannot sign, and its key is wiped.');
    await this.#tryReport();
  }

  async #open(term: Term, lease: Lease, signal: AbortSignal): Promise<void> {
    const { config, reporter, peers } = this.#options;
    const backoff = this.#getBackoff(term);
    try {
      if (this.#options.requireNoOwnKey) await this.#options.requireNoOwnKey();
      const { lastReport } = reporter;
      const declaration = buildDeclaration(term, config, { peers: peers?.peerIds, lastReport });
      if (lastReport?.armedTerm === term) {
        if (isDeclarationChanged(lastReport, declaration)) {
          throw new DistressError(
            'GuardRefused',
            `the timing or the peers have changed since this node began term ${term}; switch over to begin a new term`,
          );
        }
        if (this.#driver.lostWatermark()) {
          throw new DistressError(
            'GuardRefused',
            `the watermark of term ${term} is gone, or is a copy without the last signatures. ${formatNewTermAdvice(config)}`,
          );
        }
      }
      const startingWatermark = lease.watermark;
      if (!startingWatermark) {
        throw new DistressError(
          'GuardRefused',
          'the lease names no watermark; switch over to begin a new term',
        );
      }
      const isReopening = lastReport?.armedTerm === term && this.#declaredTerm !== term;
      if (!isReopening) this.#declaredTerm = term;
      const keptKey = this.#keptKey.copy(term);
      const key = keptKey ?? (await this.#options.openKey(lease, signal));
      try {
        this.#options.persistTerm?.(term);
        this.#driver.prepare(startingWatermark, term);
        // The table must have this guard's declaration for the term before the first signature. A
        // key is kept only after that.
        if (keptKey === null) await this.#report({ ...declaration, signing: false });
        if (this.#hold.term !== term || !this.#maySignNow()) {
          this.#dropTerm(term);
          return;
        }
        // A guard that is the signer has the key anyway, whatever its node does.
        if (reporter.isUnarmed && this.#options.unit) this.#keptKey.keep(term, key);
        const handover = lease.sealed?.handover;
        this.#gate = 'opening';
        await this.#driver.activate(
          {
            key,
            floor: startingWatermark,
            term,
            isResumed: isReopening,
            handover: handover === undefined ? null : Buffer.from(handover, 'base64'),
          },
          signal,
        );
      } finally {
        key.fill(0);
      }
      this.#isOpen = true;
      if (this.#gate === 'opening') this.#gate = 'open';
      backoff?.onStarted();
      if (this.#hold.term !== term || !this.#maySignNow()) {
        this.#dropTerm(term);
        await this.#close();
        return;
      }
      void this.#options.unit?.audit();
      this.#log(`The gate is open in term ${term}.`);
      await this.#tryReport();
    } catch (error) {
      this.#dropTerm(term);
      // A failed restart is reported only during this term. After a failover, quarantine decides.
      const isRestart = backoff?.isDown === true;
      if (isRestart) backoff.onFailedStart((error as Error).message);
      await this.#close().catch(logAndReturn('Closing after a failed open', undefined));
      if (!isRestart) reporter.distress = describeOpenFailure(error);
      throw error;
    }
  }

  // The term is still held, so the next read opens it again from the state on disk.
  #reopen(hasCrashed: boolean): void {
    const { term } = this.#hold;
    if (!this.#isOpen || term === null) return;
    if (hasCrashed) {
      const { config, clock } = this.#options;
      const backoff = this.#getBackoff(term) ?? new CrashBackoff(config.unit, clock);
      backoff.onCrash();
      this.#crashes = { term, backoff };
      // The crash may have erased the daemon's record, so the term continues as a resumed one.
      this.#declaredTerm = null;
      this.#log(`${config.unit} has crashed. The guard will restart it in term ${term}.`);
    }
    this.#dropTerm(term);
    this.#closeGate();
    this.#actions.add('close', () => this.#close());
  }

  /** Null unless the daemon has crashed in this term. */
  #getBackoff(term: Term | null | undefined): CrashBackoff | null {
    return this.#crashes !== null && this.#crashes.term === term ? this.#crashes.backoff : null;
  }

  async #relinquish(term: Term, signal: AbortSignal): Promise<void> {
    try {
      await this.#driver.demote(this.#stopSignal());
      this.#isOpen = false;
      if (this.#options.unit) await this.#options.unit.confirmStop();
      if (this.#options.requireNoOwnKey) await this.#options.requireNoOwnKey();
      const localWatermark: Watermark | null = this.#options.reporter.lostRecord
        ? null
        : await this.#driver.watermark();
      // A holder that never opened the gate has a lower watermark than the lease.
      const { lease } = this.#pacer;
      const watermark =
        localWatermark === null
          ? null
          : maxWatermark(
              localWatermark,
              lease?.watermark?.kind === localWatermark.kind ? lease.watermark : null,
            );
      const handover = await readHandover(this.#driver, this.#options.reporter);
      await this.#report(
        { relinquished: { term, watermark, ...(handover === null ? {} : { handover }) } },
        signal,
      );
      this.#hold = onRelinquished(this.#hold, term);
      this.#log(`Relinquished term ${term}.`);
    } finally {
      if (this.#hold.relinquished < term) this.#relinquishingTerm = this.#hold.relinquished;
    }
  }

  async #report(changes: Partial<ReportFields>, signal?: AbortSignal): Promise<void> {
    const { reporter } = this.#options;
    const ceiling = this.#driver.declare?.(reporter.lease?.releasedTerm);
    const signing = this.#isOpen && this.#maySignNow();
    await reporter.write(
      { ...changes, ...ceiling?.reportFields, floor: this.#hold.highestTermSeen, signing },
      signal,
    );
    ceiling?.acknowledged();
    // Inherit the terms that an earlier guard on this node saw and relinquished.
    const { floor: highestTermSeen, relinquished } = reporter.lastReport ?? { floor: 0 };
    if (this.#hold.term === null && relinquished) {
      this.#hold = onRelinquished(this.#hold, relinquished.term);
    }
    this.#hold = {
      ...this.#hold,
      highestTermSeen: Math.max(this.#hold.highestTermSeen, highestTermSeen),
    };
  }

  /** @returns whether the table acknowledged the report. */
  #tryReport(signal?: AbortSignal): Promise<boolean> {
    return isAcknowledged(this.#report({}, signal), (reason) => {
      this.#logReason(reason);
    });
  }

  #reportLoop(signal: AbortSignal): Promise<void> {
    return runReportLoop(
      {
        options: this.#options,
        driver: this.#driver,
        pacer: this.#pacer,
        isOpen: () => this.#isOpen,
        isHolder: () => this.#isHolder,
        reopen: (hasCrashed) => {
          this.#reopen(hasCrashed);
        },
        getCrashDistress: () => this.#getBackoff(this.#pacer.lease?.term)?.distress ?? null,
        tryReport: () => this.#tryReport(signal),
      },
      signal,
    );
  }
}
