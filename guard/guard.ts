import { DistressError, NotReadyError, starting, type Distress } from '../core/guard/distress.ts';
import { chooseAction, isDown, type GuardAction } from '../core/guard/next-action.ts';
import { logAndReturn } from '../adapters/os/failure-log.ts';
import { CrashBackoff } from '../chains/crash-backoff.ts';
import type { Driver, Health } from '../chains/driver.ts';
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
import { durationMs, elapsedMs, type MonotonicMs } from '../core/safety/time.ts';
import { maxWatermark, type Watermark } from '../core/safety/watermark.ts';
import type { GateState } from './companions/supervisor.ts';
import { KeptKey } from './kept-key.ts';
import type { GuardStatus } from './reporting/metrics.ts';
import { describeOpenFailure, type OpenFailure } from './open-failure.ts';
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
 * The guard of a validator with a lease. Its loops only observe: the lease, the deadline and the
 * client. core/safety/right-to-sign.ts decides whether this node may sign, and
 * core/guard/next-action.ts what to do about it. One action runs at a time.
 */

const defaultDeadlineTickMs = durationMs(25);
/** An activation may wait this long for the chain, before it gives up and is tried again. */
const maxActionMs = 60_000;

const formatNewTermAdvice = ({ validator }: GuardOptions['config']): string =>
  `Begin a new term: baton switchover ${validator} (without a standby: baton recover ${validator}).`;

export class Guard {
  readonly #options: GuardOptions;
  readonly #driver: Driver;
  readonly #pacer: Pacer;
  readonly #keptKey = new KeptKey();
  #hold: HoldState;
  /** It is `closed` only after a verified demotion. */
  #gate: 'closed' | 'opening' | 'open' | 'closing' = 'closed';
  #action: { readonly sinceMs: MonotonicMs; readonly done: Promise<void> } | null = null;
  #actionsEnded = 0;
  /** The last health check that began after the last action. */
  #observed: Health | null = null;
  #openFailure: OpenFailure | null = null;
  #readMs: number | null = null;
  #termToRelinquish: Term | null = null;
  #lastMessage = '';
  #lastReason = '';
  #readFailed = false;
  /** The last term that this guard process declared, unless the daemon has crashed since. */
  #declaredTerm: Term | null = null;
  /** The client's crashes in the lease's current term. */
  #backoff: CrashBackoff;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#hold = createHoldState(options.config.node, { relinquished: 0, highestTermSeen: 0 });
    this.#backoff = new CrashBackoff(options.config.unit, options.clock);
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
    if (this.#gate !== 'closed') this.#gate = 'closing';
    this.#driver.closeGate();
  }

  /** Also true for a holder whose gate has closed at its deadline, and that waits to reopen it. */
  get #isHolder(): boolean {
    const { lease } = this.#pacer;
    const { node, term, relinquished } = this.#hold;
    return (
      this.#gate !== 'closed' ||
      term !== null ||
      (lease?.holder === node && lease.term > relinquished)
    );
  }

  #view(): GuardView {
    const { clock, config } = this.#options;
    return {
      hold: () => this.#hold,
      idle: () => this.#gate === 'closed' && this.#action === null,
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
    await this.#action?.done;
    await this.#driver.demote(this.#options.clock.timeout(durationMs(config.timing.stopMs * 2)));
    this.#gate = 'closed';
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
        if (lease?.term !== this.#pacer.lease?.term) {
          this.#backoff = new CrashBackoff(config.unit, clock);
        }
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
      // An action that hangs blocks all later ones, including a demotion.
      const busyMs = this.#action ? elapsedMs(this.#action.sinceMs, clock.monotonicMs()) : 0;
      if (busyMs <= maxActionMs + config.timing.stopMs * 4) {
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
    if (step.action !== 'keep' && step.action !== 'ignore') this.#log(step.message);
    if (step.action === 'close') this.#closeGate();
    if (step.relinquish !== null && unprovenReason === null) {
      this.#termToRelinquish = step.relinquish;
    }
    this.#reconcile(signal);
  }

  /** @param failed an action that has just failed. Only a new observation repeats it. */
  #reconcile(signal: AbortSignal, failed?: GuardAction): void {
    if (this.#action || this.#gate === 'opening' || signal.aborted) return;
    const { term, relinquished } = this.#hold;
    const action = chooseAction({
      keyMode: this.#driver.keyMode ?? 'remote',
      gate: this.#gate,
      holdsTerm: (term ?? 0) > relinquished,
      mustRelinquish: (this.#termToRelinquish ?? 0) > relinquished,
      client: this.#observed?.client ?? null,
      isStalled: this.#observed?.stalled === true,
      isBackingOff: this.#backoff.isWaiting,
    });
    if (action === 'wait' || action === failed) return;
    const end = (hasFailed: boolean): void => {
      this.#action = this.#observed = null;
      this.#actionsEnded += 1;
      this.#reconcile(signal, hasFailed ? action : undefined);
    };
    const done = this.#perform(action, signal).then(
      () => end(false),
      (error: Error) => {
        this.#log(`${action} failed: ${error.message}`);
        end(true);
      },
    );
    this.#action = { sinceMs: this.#options.clock.monotonicMs(), done };
  }

  async #perform(action: GuardAction, signal: AbortSignal): Promise<void> {
    const { term } = this.#hold;
    const { lease } = this.#pacer;
    if (action === 'demote') return this.#close();
    if (action === 'start') return this.#start(signal);
    if (action === 'open' && term !== null && lease) return this.#open(term, lease, signal);
    if (action === 'relinquish' && this.#termToRelinquish !== null) {
      return this.#relinquish(this.#termToRelinquish, signal);
    }
    throw new Error('it names no term');
  }

  /** Checks the client, acts on the result, and adds what only the guard knows. */
  async #observe(timeout: AbortSignal, signal: AbortSignal): Promise<Health> {
    const actionsEnded = this.#actionsEnded;
    const health = await this.#driver.health(this.#gate === 'open', timeout);
    if (this.#action === null && actionsEnded === this.#actionsEnded) {
      this.#observed = health;
      this.#countCrash(health);
      this.#reconcile(signal);
    }
    const isAwaited = this.#hold.term !== null && this.#gate === 'closed';
    const behind =
      isAwaited && health.client?.phase === 'catching-up'
        ? starting(this.#options.config.unit, 'it gets the key once it has caught up.')
        : null;
    return { ...health, distress: this.#backoff.distress ?? health.distress ?? behind };
  }

  #countCrash({ client }: Health): void {
    if (!client || client.phase === 'unknown') return;
    if (!isDown(client)) this.#backoff.onStarted();
    const isNeeded = client.mayStart || this.#gate === 'open';
    if (client.phase !== 'failed' || !isNeeded || this.#backoff.isDown) return;
    this.#backoff.onCrash();
    // The crash may have erased the daemon's record, so the term continues as a resumed one.
    if (client.mayHaveKey && !client.mayStart) this.#declaredTerm = null;
    this.#log(`${this.#options.config.unit} has crashed. The guard will restart it.`);
  }

  async #start(signal: AbortSignal): Promise<void> {
    try {
      await this.#driver.start?.(signal);
      this.#backoff.onStarted();
    } catch (error) {
      this.#backoff.onFailedStart((error as Error).message);
      throw error;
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

  async #demote(): Promise<void> {
    const wasClosed = this.#gate === 'closed';
    this.#gate = 'closing';
    this.#driver.closeGate();
    await this.#driver.demote(this.#stopSignal());
    this.#gate = 'closed';
    if (!wasClosed) this.#log('The gate is closed: this node cannot sign, and its key is wiped.');
  }

  async #close(): Promise<void> {
    // If the node still holds the term, the next read opens it again from the state on disk.
    if (this.#gate === 'open' && this.#hold.term !== null) this.#dropTerm(this.#hold.term);
    await this.#demote();
    await this.#tryReport();
  }

  async #open(term: Term, lease: Lease, signal: AbortSignal): Promise<void> {
    const { config, reporter, peers } = this.#options;
    const backoff = this.#backoff;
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
      if (this.#driver.keyMode === 'cold') backoff.onStarted();
      if (this.#gate !== 'opening' || this.#hold.term !== term || !this.#maySignNow()) {
        this.#dropTerm(term);
        this.#closeGate();
        return;
      }
      this.#gate = 'open';
      this.#openFailure = null;
      void this.#options.unit?.audit();
      this.#log(`The gate is open in term ${term}.`);
      await this.#tryReport();
    } catch (error) {
      this.#dropTerm(term);
      // A failed restart is reported only during this term. After a failover, quarantine decides.
      if (this.#driver.keyMode === 'cold' && backoff.isDown && !(error instanceof NotReadyError)) {
        backoff.onFailedStart((error as Error).message);
      } else {
        const isRechecked = this.#gate !== 'closed' && this.#driver.keyMode === 'hot';
        const wasInterrupted = this.#gate === 'closing';
        this.#openFailure = describeOpenFailure(error, isRechecked || wasInterrupted);
      }
      this.#gate = error instanceof NotReadyError ? 'closed' : 'closing';
      this.#driver.closeGate();
      throw error;
    }
  }

  #getRefusal(): Distress | null {
    const { lease } = this.#pacer;
    const isReplaced = lease !== undefined && lease.holder !== this.#options.config.node;
    if (isReplaced && this.#openFailure?.isTemporary === true) this.#openFailure = null;
    return this.#openFailure?.distress ?? null;
  }

  async #relinquish(term: Term, signal: AbortSignal): Promise<void> {
    try {
      await this.#demote();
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
      // After a failure, the next read asks for it again.
      if (this.#termToRelinquish === term) this.#termToRelinquish = null;
    }
  }

  async #report(changes: Partial<ReportFields>, signal?: AbortSignal): Promise<void> {
    const { reporter } = this.#options;
    const ceiling = this.#driver.declare?.(reporter.lease?.releasedTerm);
    const signing = this.#gate === 'open' && this.#maySignNow();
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
        observe: (timeout) => this.#observe(timeout, signal),
        shouldSign: () =>
          this.#gate === 'open' || (this.#isHolder && this.#backoff.distress !== null),
        isHolder: () => this.#isHolder,
        getRefusal: () => this.#getRefusal(),
        tryReport: () => this.#tryReport(signal),
      },
      signal,
    );
  }
}
