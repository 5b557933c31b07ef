import { starting, type Distress } from '../../core/guard/distress.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { stoppedByOperator } from '../../chains/shared/node/unit-monitor.ts';
import type { Driver, SigningClient } from '../../chains/interface/node/driver.ts';
import type { Term } from '../../core/safety/ids.ts';
import {
  maySign,
  createHoldState,
  onAdopted,
  onDeadline,
  onPromises,
  onRelinquished,
  onUnproven,
  type HoldState,
  type HoldStep,
} from '../../core/safety/right-to-sign.ts';
import type { Timing } from '../../core/safety/timing.ts';
import { maxWatermark, type Watermark } from '../../core/safety/watermark.ts';
import type { GateState } from '../companions/supervisor.ts';
import { DeadlineLoop } from './deadline-loop.ts';
import { Gate } from './gate.ts';
import { KeptKey } from './kept-key.ts';
import { KeyFetcher } from './key-fetcher.ts';
import type { GuardStatus } from '../reporting/metrics.ts';
import { Opener } from './opener.ts';
import { readHandover, type GuardOptions } from './options.ts';
import { OutageWatch } from './outage-watch.ts';
import { ReadLoop } from './read-loop.ts';
import { Reconciler, type TermAction } from './reconciler.ts';
import { Pacer } from '../reporting/pacer.ts';
import type { GuardView } from '../peers/peers.ts';
import { runReportLoop } from './report-loop.ts';
import { isAcknowledged, type ReportFields } from '../reporting/reporter.ts';

/**
 * The guard of a validator with a lease. Its loops only observe: the lease, the deadline and the
 * client. core/safety/right-to-sign.ts decides whether this node may sign, and the reconciler what
 * to do about it.
 */

export class Guard {
  readonly #options: GuardOptions;
  readonly #driver: Driver;
  readonly #pacer: Pacer;
  readonly #keptKey = new KeptKey();
  readonly #gate: Gate;
  readonly #reconciler: Reconciler;
  readonly #opener: Opener;
  readonly #outage: OutageWatch;
  readonly #readLoop: ReadLoop;
  readonly #deadlineLoop: DeadlineLoop;
  #hold: HoldState;
  #termToRelinquish: Term | null = null;
  #lastMessage = '';
  #lastReason = '';
  #isReportingInBackground = false;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#hold = createHoldState(options.config.node, { relinquished: 0, highestTermSeen: 0 });
    this.#driver = options.driver(() => this.#maySignNow());
    this.#pacer = new Pacer({
      ...options,
      config: {
        node: options.config.node,
        get timing(): Timing {
          return options.reporter.timing;
        },
      },
    });
    const log = (message: string): void => this.#log(message);
    this.#gate = new Gate(this.#driver, { ...options, log });
    this.#outage = new OutageWatch({
      ...options,
      gate: this.#gate,
      traits: this.#driver,
      giveUp: (message) => this.#giveUpKey(message),
    });
    this.#reconciler = new Reconciler({
      ...options,
      log,
      driver: this.#driver,
      gate: this.#gate,
      getRights: () => ({
        holdsTerm: (this.#hold.term ?? 0) > this.#hold.relinquished,
        mustRelinquish: (this.#termToRelinquish ?? 0) > this.#hold.relinquished,
      }),
      awaitsOperator: () => this.#outage.awaitsOperator,
      perform: (action, signal) => this.#perform(action, signal),
    });
    this.#opener = new Opener({
      options,
      log,
      driver: this.#driver,
      gate: this.#gate,
      keptKey: this.#keptKey,
      getBackoff: () => this.#reconciler.backoff,
      maySignIn: (term) => this.#hold.term === term && this.#maySignNow(),
      dropTerm: (term) => this.#dropTerm(term),
      report: (changes) => this.#report(changes),
      tryReport: () => this.#tryReport(),
    });
    const looped = {
      options,
      driver: this.#driver,
      reconciler: this.#reconciler,
      getHold: () => this.#hold,
      enforceDeadline: (signal: AbortSignal) => this.#enforceDeadline(signal),
    };
    this.#deadlineLoop = new DeadlineLoop({ ...looped, maySignNow: () => this.#maySignNow() });
    this.#readLoop = new ReadLoop({
      ...looped,
      log,
      pacer: this.#pacer,
      gate: this.#gate,
      outage: this.#outage,
      keptKey: this.#keptKey,
      keyFetcher: new KeyFetcher({
        ...options,
        keptKey: this.#keptKey,
        mayKeepKey: (term) => this.#mayKeepKey(term),
      }),
      isHolder: () => this.#isHolder,
      applyStep: (step, signal) => this.#applyStep(step, signal),
    });
  }

  /** A kept key opens the gate without another declaration, so an adoption alone is not enough. */
  #mayKeepKey(term: Term): boolean {
    const { reporter, unit } = this.#options;
    if (!unit || !reporter.isUnarmed || reporter.isAwaitingTakeover) return false;
    return this.#hold.term === term && this.status.maySign;
  }

  /** Only a successful read opens the gate again. */
  #giveUpKey(message: string): void {
    this.#log(message);
    this.#keptKey.wipe();
    this.#hold = { ...this.#hold, term: null, deadlineMs: null };
    this.#gate.close();
  }

  // Under policy `hold`, a table outage does not close the gate. A read that shows a newer term
  // still does.
  #maySignNow(): boolean {
    if (this.#options.reporter.keepsAdopted) return this.#hold.term !== null;
    if (this.#options.reporter.explainUnproven() !== null) return false;
    if (this.#options.reporter.isUnarmed) return this.#hold.term !== null;
    return maySign(this.#hold, this.#options.clock.monotonicMs());
  }

  get status(): GuardStatus {
    const { health, distress } = this.#options.reporter;
    return {
      maySign: this.#gate.phase === 'open' && this.#maySignNow(),
      term: this.#pacer.lease?.term ?? this.#hold.term,
      readMs: this.#readLoop.readMs,
      health,
      isRefusing: distress !== null,
    };
  }

  get gateState(): GateState {
    if (this.status.maySign) return 'open';
    return this.#pacer.lease && !this.#isHolder ? 'closed' : 'pending';
  }

  /** Also true for a holder whose gate has closed at its deadline, and that waits to reopen it. */
  get #isHolder(): boolean {
    const { lease } = this.#pacer;
    const { node, term, relinquished } = this.#hold;
    return (
      this.#gate.phase !== 'closed' ||
      term !== null ||
      (lease?.holder === node && lease.term > relinquished)
    );
  }

  #view(): GuardView {
    const { clock, config } = this.#options;
    return {
      hold: () => this.#hold,
      idle: () => this.#gate.phase === 'closed' && this.#reconciler.busyMs === null,
      readFailed: () => this.#readLoop.hasFailed,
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
   * Runs until the signal aborts, then demotes the client, unless the next guard may adopt it. It
   * relinquishes nothing on exit, so that the next guard can continue the term.
   */
  async run(signal: AbortSignal): Promise<void> {
    const running = this.#driver.run(signal);
    const hasAdopted = await this.#adoptOrDemote();
    this.#options.onReady?.();
    if (!hasAdopted) {
      await this.#readLastReport(signal);
      // If the previous guard on this machine has exited, this takes over immediately.
      await this.#tryReport();
    }
    const stopLoops = new AbortController();
    const loopSignal = AbortSignal.any([signal, stopLoops.signal]);
    let leavesClient = false;
    try {
      await Promise.all([
        hasAdopted ? this.#readLastReport(loopSignal) : undefined,
        this.#readLoop.run(loopSignal),
        this.#deadlineLoop.run(loopSignal),
        this.#reportLoop(loopSignal),
        this.#outage.run(loopSignal),
        this.#options.peers?.run(this.#view(), loopSignal),
      ]);
      leavesClient = await this.#mayLeaveClient();
    } finally {
      // If one loop throws, the deadline may no longer be enforced, so all loops stop and the gate
      // closes.
      stopLoops.abort();
      this.#outage.onRead(null);
      if (!leavesClient) this.#gate.close();
      this.#hold = { ...this.#hold, term: null, deadlineMs: null };
      this.#keptKey.wipe();
    }
    await this.#reconciler.finishAction();
    if (leavesClient) this.#log('The client goes on signing while its guard restarts.');
    else {
      await this.#gate.demote();
      await this.#recordClosed().catch(logAndReturn('Confirming the stop', undefined));
      this.#options.follower?.onDemoted();
    }
    await running;
  }

  /** Needs no AWS. @returns whether the client goes on signing. */
  async #adoptOrDemote(): Promise<boolean> {
    const client = this.#gate.inherit();
    if (client !== null) {
      await this.#adopt(client).catch((error: Error) =>
        this.#log(`The client cannot go on signing in term ${client.term}: ${error.message}`),
      );
    }
    if (this.#gate.phase === 'open') return true;
    await this.#gate.demote();
    return false;
  }

  /** Continues as the previous guard would after a pause. The loops confirm the term, or close it. */
  async #adopt(client: SigningClient): Promise<void> {
    const { reporter, clock, requireNoOwnKey } = this.#options;
    await requireNoOwnKey?.();
    if (this.#driver.lostWatermark()) throw new Error('its watermark is gone');
    reporter.adopt(client.term);
    this.#hold = onAdopted(this.#hold, client.term, clock.monotonicMs());
    this.#gate.adopt(client);
    this.#outage.onAdopted(client);
    this.#log(`The gate is open in term ${client.term}, and the client has kept its key.`);
  }

  async #readLastReport(signal: AbortSignal): Promise<void> {
    this.#inheritTerms(await this.#options.reporter.start(signal));
    this.#deadlineLoop.review();
  }

  /** The terms that an earlier guard on this node saw and relinquished bind this one too. */
  #inheritTerms(report: Pick<ReportFields, 'floor' | 'relinquished'> | undefined): void {
    if (!report) return;
    if (this.#hold.term === null && report.relinquished) {
      this.#hold = onRelinquished(this.#hold, report.relinquished.term);
    }
    const highestTermSeen = Math.max(this.#hold.highestTermSeen, report.floor);
    this.#hold = { ...this.#hold, highestTermSeen };
  }

  /** Only under `hold`: otherwise a copy of the machine takes a silent guard for a silent client. */
  async #mayLeaveClient(): Promise<boolean> {
    const { succession, reporter } = this.#options;
    const isUnarmed = reporter.isUnarmed || reporter.keepsAdopted;
    if (!succession || !isUnarmed || !this.status.maySign) return false;
    return succession.hasSuccessor().catch(logAndReturn('Checking for a restart', false));
  }

  /** The record is a proof for the next guard, so it needs the same checks as a relinquish. */
  async #recordClosed(): Promise<void> {
    await this.#options.unit?.confirmStop();
    this.#options.reporter.recordClosed();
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
    if (step.action === 'close') this.#gate.close();
    if (step.relinquish !== null && unprovenReason === null) {
      this.#termToRelinquish = step.relinquish;
    }
    this.#reconciler.reconcile(signal);
    this.#deadlineLoop.review();
  }

  async #perform(action: TermAction, signal: AbortSignal): Promise<void> {
    const { term } = this.#hold;
    const { lease } = this.#pacer;
    if (action === 'demote') return this.#close();
    if (action === 'open' && term !== null && lease) return this.#opener.open(term, lease, signal);
    if (action === 'relinquish' && this.#termToRelinquish !== null) {
      return this.#relinquish(this.#termToRelinquish, signal);
    }
    throw new Error('it names no term');
  }

  /** Drops a term that could not be opened, so that the next read tries again. */
  #dropTerm(term: Term): void {
    if (this.#hold.term === term) this.#hold = { ...this.#hold, term: null, deadlineMs: null };
  }

  async #close(): Promise<void> {
    // If the node still holds the term, the next read opens it again from the state on disk.
    if (this.#gate.phase === 'open' && this.#hold.term !== null) this.#dropTerm(this.#hold.term);
    await this.#gate.demote();
    this.#options.reporter.onDemoted();
    await this.#tryReport();
  }

  #getRefusal(): Distress | null {
    const { lease } = this.#pacer;
    const isReplaced = lease !== undefined && lease.holder !== this.#options.config.node;
    if (isReplaced) this.#opener.onReplaced();
    if (this.#outage.isHeldDown) return stoppedByOperator(this.#options.config.unit);
    return this.#opener.distress;
  }

  async #relinquish(term: Term, signal: AbortSignal): Promise<void> {
    try {
      await this.#gate.demote();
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

  /**
   * In a settled term Watch takes a closed gate for a failure, and the last health check may be older
   * than the stop of the client.
   */
  #explainRestart(): Distress | null {
    const isSettled = this.#pacer.lease?.phase === 'HELD' && this.#hold.term !== null;
    if (!isSettled || this.#driver.keyMode !== 'cold' || this.#gate.phase === 'open') return null;
    return starting(this.#options.config.unit, 'its guard is about to give it the key.');
  }

  async #report(changes: Partial<ReportFields>, signal?: AbortSignal): Promise<void> {
    const { reporter } = this.#options;
    const ceiling = this.#driver.declare?.(reporter.lease?.releasedTerm);
    const signing = this.#gate.phase === 'open' && this.#maySignNow();
    const floor = this.#hold.highestTermSeen;
    reporter.closedReason = this.#explainRestart();
    try {
      await reporter.write({ ...changes, ...ceiling?.reportFields, floor, signing }, signal);
    } finally {
      this.#deadlineLoop.review();
    }
    ceiling?.acknowledged();
    this.#inheritTerms(reporter.lastReport);
  }

  /** @returns whether the table acknowledged the report. */
  async #tryReport(signal?: AbortSignal): Promise<boolean> {
    const send = (): Promise<boolean> =>
      isAcknowledged(this.#report({}, signal), (reason) => this.#logReason(reason));
    if (!this.#readLoop.hasFailed || this.#keptKey.term === null) return send();
    // A restart during an outage must be quick, and cannot wait for the table's timeouts.
    if (!this.#isReportingInBackground) {
      this.#isReportingInBackground = true;
      void send().finally(() => (this.#isReportingInBackground = false));
    }
    return false;
  }

  #reportLoop(signal: AbortSignal): Promise<void> {
    return runReportLoop(
      {
        options: this.#options,
        driver: this.#driver,
        pacer: this.#pacer,
        observe: (timeout) => this.#reconciler.observe(timeout, signal),
        shouldSign: () =>
          this.#gate.phase === 'open' ||
          (this.#isHolder && this.#reconciler.backoff.distress !== null),
        isHolder: () => this.#isHolder,
        getRefusal: () => this.#getRefusal(),
        tryReport: () => this.#tryReport(signal),
      },
      signal,
    );
  }
}
