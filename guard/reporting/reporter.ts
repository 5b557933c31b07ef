import type { Health } from '../../chains/interface/node/driver.ts';
import { BatonError } from '../../core/errors.ts';
import { appendProtocols, separatesPromises } from '../../core/guard/builds.ts';
import { fitTiming, hasArmedTerm } from '../../core/guard/declaration.ts';
import { pickDistress, toDistressFields, type Distress } from '../../core/guard/distress.ts';
import { maxReportIntervalMs } from '../../core/guard/pace.ts';
import {
  encodeTakeoverWait,
  getTakeoverWait,
  waitSignalMs,
} from '../../core/guard/takeover-wait.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import type { Term } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import {
  assumePromisesAtStart,
  buildPromiseFields,
  type Promises,
} from '../../core/safety/peer-promises.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import {
  getProofEndMs,
  getRemainingWaitMs,
  isProvenWriter,
  hasLostRecord,
  findLostTerm,
  createWriterState,
  mayKeepAdopted,
  nextSequence,
  onAcknowledged,
  onRefused,
  onReportRead,
  onSent,
  buildReportCondition,
  checkTakeover,
  type TakeoverInput,
  type WriterTiming,
  type ReportCondition,
  type WriteReply,
  type WriterState,
} from '../../core/safety/sole-writer.ts';
import { findAbandonedTerm } from '../../core/safety/table-identity.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import type { Timing } from '../../core/safety/timing.ts';
import { hasEnded, isFromThisDisk, isStatedEnded } from '../../core/safety/writer-record.ts';
import type { GuardConfig } from '../config/config.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { HomeTable } from '../state/table-file.ts';
import type { WriterStore } from '../state/writer-file.ts';

/**
 * The fields of the node's report that the guard's main loop sets. `Reporter` adds the rest, and
 * makes sure that this guard is the report's only writer.
 */

export type ReportFields = Pick<
  NodeReport,
  'armedTerm' | 'armed' | 'asks' | 'leaseMs' | 'signing' | 'floor' | 'relinquished' | 'ceiling'
>;

export interface ReporterOptions {
  readonly config: GuardConfig;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** This process's random id: 32 hex digits. */
  readonly writer: string;
  readonly read: (signal: AbortSignal) => Promise<NodeReport | undefined>;
  /** Sends one request, without automatic retries. */
  readonly write: (
    report: NodeReport,
    condition: ReportCondition,
    signal?: AbortSignal,
  ) => Promise<WriteReply>;
  /** Adds `rival` to this report. Resolves with false if the report has changed. */
  readonly markRival: (report: NodeReport, rival: string, signal?: AbortSignal) => Promise<boolean>;
  readonly follower?: { readonly follows: boolean } | undefined;
  readonly memory: WriterStore;
  /** Deletes a watermark that is older than the node's last report. */
  readonly deleteWatermark: () => void;
  /** Withdraws a driver's claim that its history of a term is complete. */
  readonly deleteTermRecord?: () => void;
  /** Rejects while something that the validator's unit launched may still sign. */
  readonly confirmStop?: (() => Promise<void>) | undefined;
  /** What the key inventory shows. Releases depend on it, so no other distress may hide it. */
  readonly getKeyDistress?: () => Distress | null;
  readonly diskFreeBytes: () => number | null;
  /** Waits between attempts to read the node's report at start. */
  readonly pause: (signal: AbortSignal) => Promise<void>;
  /** The timeout for a call that has no signal of its own. */
  readonly timeout: () => AbortSignal;
  /** Identifies the table. Called once, when the table has responded. */
  readonly home: () => Promise<HomeTable>;
  /** Reads the lease when this guard starts. */
  readonly readLease: (signal: AbortSignal) => Promise<Lease | undefined>;
  /** The highest term that this disk has seen. */
  readonly readHighestTerm: () => number;
  /** The table was restored while this guard ran, so its state is stale and it must exit. */
  readonly onTableRolledBack?: () => void;
}

/**
 * Resolves with whether the table acknowledged a report.
 * @param log receives the reason if this guard may not write.
 */
export const isAcknowledged = async (
  write: Promise<void>,
  log: (reason: string) => void,
): Promise<boolean> => {
  try {
    await write;
    return true;
  } catch (error) {
    const { name, message } = error as Error;
    if (['NodeCloned', 'TableReplaced', 'StopUnproven'].includes(name)) log(message);
    else logFailure('Writing the report', error);
    return false;
  }
};

/** How long a rival is reported as distress. */
const rivalShownMs = 120_000;

export class Reporter {
  readonly #options: ReporterOptions;
  readonly #digest: string;
  #state: WriterState;
  #writeQueue: Promise<void> = Promise.resolve();
  #promises: Promises | null = null;
  #rival: { readonly id: string; readonly atMs: MonotonicMs } | null = null;
  #waitSignal: { readonly beat: number; readonly atMs: MonotonicMs } | null = null;
  #leaseAtStart: Lease | undefined;
  #home: HomeTable | null = null;
  /** This guard never opens the gate for a term up to this one. */
  #abandonedTerm = 0;
  /** The term of an adopted client, until a report is acknowledged or the client is demoted. */
  #adoptedTerm: Term | null = null;
  health: Health = { synced: false, height: null, distress: null };
  /** The guard's own refusal to open the gate. It is cleared when the gate next opens. */
  distress: Distress | null = null;
  /** Why the gate is closed. It is reported only if nothing else explains that. */
  closedReason: Distress | null = null;
  /** The last lease read, which may prove that an earlier term of this node is over. */
  lease: Lease | undefined;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#digest = digestSettings(options.config);
    this.#state = createWriterState(options.writer);
  }

  get lastReport(): NodeReport | undefined {
    return this.#state.seen?.report;
  }

  /** True if the policy is `hold` and the table knows it, so that nobody relies on a deadline. */
  get isUnarmed(): boolean {
    return this.#options.config.onControlPlaneLoss === 'hold' && this.lastReport?.armed === false;
  }

  /** The file's timing, within the declared lease. `checkOpening` refuses a term that it cannot fit. */
  get timing(): Timing {
    const { timing } = this.#options.config;
    return fitTiming(timing, this.lastReport) ?? timing;
  }

  get #writerTiming(): WriterTiming {
    const { lastReport, timing } = this;
    // A copy of this machine takes over from a silent guard that has declared no peers.
    const timed =
      this.#options.config.onControlPlaneLoss === 'ask'
        ? hasArmedTerm(lastReport) && lastReport?.asks === undefined
        : !this.isUnarmed;
    return { leaseMs: timing.leaseMs, stopMs: timing.stopMs, timed };
  }

  /** When this guard stops being the proven writer for lack of an acknowledgement, if ever. */
  get provenUntilMs(): MonotonicMs | null {
    return getProofEndMs(this.#state, this.#writerTiming);
  }

  get writer(): Pick<WriterState, 'mode' | 'ackedMs'> {
    return this.#state;
  }

  /**
   * The promises given on this node's behalf, or null until this guard has taken over the report.
   */
  get promises(): Promises | null {
    return this.#promises;
  }

  /** Call this before the response is sent, so that every later report reflects the promise. */
  recordPromises(promises: Promises): void {
    this.#promises = promises;
  }

  /** True until this guard has taken over the node's report. */
  get isAwaitingTakeover(): boolean {
    return this.#state.mode === 'new';
  }

  /**
   * Returns why this guard is not the proven writer now, or null if it is. Only the proven writer
   * may open or relinquish a term.
   */
  explainUnproven(): string | null {
    if (isProvenWriter(this.#state, this.#options.clock.monotonicMs(), this.#writerTiming))
      return null;
    return (
      this.#checkTakeover() ??
      'No report of this guard was acknowledged in time, so it cannot rule out a second guard for this node.'
    );
  }

  #hasPreviousEnded(): boolean {
    const { memory } = this.#options;
    const report = this.lastReport;
    return (
      report !== undefined &&
      (hasEnded(report, memory.find(report.writer), memory) ||
        isStatedEnded(report, memory.statedEnded))
    );
  }

  get #takeoverInput(): TakeoverInput {
    const { config, clock } = this.#options;
    return {
      nowMs: clock.monotonicMs(),
      timing: config.timing,
      idleReportMs: maxReportIntervalMs,
      lease: this.lease ?? this.#leaseAtStart,
      ended: this.#hasPreviousEnded(),
    };
  }

  #checkTakeover(): string | null {
    // The first report may give up the term, which would prove a stop that has not happened.
    if (this.#adoptedTerm !== null && !this.keepsAdopted) {
      return `The client cannot go on signing in term ${this.#adoptedTerm}: this node's report does not confirm it.`;
    }
    return checkTakeover(this.#state, this.#takeoverInput);
  }

  /**
   * Relies on the previous guard's declaration for this term, until the table responds.
   * @throws Error if this machine already shows that it no longer applies.
   */
  adopt(term: Term): void {
    const { config, readHighestTerm } = this.#options;
    if (config.onControlPlaneLoss !== 'hold') throw new Error('the policy is no longer hold');
    // A fence command records its term before it stops anything, and may have been interrupted.
    if (readHighestTerm() > term) throw new Error('a command has seen a newer term on this node');
    this.#adoptedTerm = term;
  }

  /** True while an adopted client may sign although this guard is not the proven writer yet. */
  get keepsAdopted(): boolean {
    if (this.#adoptedTerm === null) return false;
    const { memory } = this.#options;
    const report = this.lastReport;
    return mayKeepAdopted(this.#state, this.#adoptedTerm, {
      ended: report !== undefined && hasEnded(report, memory.find(report.writer), memory),
      abandonedTerm: this.#abandonedTerm,
    });
  }

  /** Call this after verifying that the client cannot sign. */
  onDemoted(): void {
    this.#adoptedTerm = null;
  }

  /**
   * Lets the next guard on this disk take over at once, even after a reboot. Call it last, after
   * verifying that nothing can sign.
   */
  recordClosed(): void {
    this.#options.memory.saveClosed(this.#state.me);
  }

  /** True if the disk's record of the last duty may be missing signatures that this node made. */
  get lostRecord(): boolean {
    return this.lastReport !== undefined && hasLostRecord(this.lastReport);
  }

  /**
   * Reads the node's last report and the lease. No term may be opened before they are known, so
   * this retries until the signal aborts.
   * @returns the highest term seen and the relinquished term, which bind this guard from now on.
   */
  async start(
    signal: AbortSignal,
  ): Promise<Pick<NodeReport, 'floor' | 'relinquished'> | undefined> {
    const { read, readLease, pause, clock, config, readHighestTerm } = this.#options;
    for (;;) {
      try {
        const stored = await read(signal);
        // Read after the report, so that a lease that is older than the report must have been
        // restored.
        const lease = await readLease(signal);
        // Asked during an outage, it would leave the table unidentified for this guard's lifetime.
        this.#home = await this.#options.home();
        this.#leaseAtStart = lease;
        this.#state = onReportRead(this.#state, stored, clock.monotonicMs());
        const highestTermSeen = Math.max(stored?.floor ?? 0, readHighestTerm());
        this.#abandonedTerm = findAbandonedTerm({
          node: config.node,
          moved: this.#home.moved,
          highestTermSeen,
          report: stored,
          lease,
        });
        const { relinquished } = findLostTerm(stored, null, this.#abandonedTerm);
        return this.#abandonedTerm === 0 || relinquished === undefined
          ? stored
          : { floor: stored?.floor ?? 0, relinquished };
      } catch (error) {
        if (signal.aborted) return undefined;
        logFailure('Reading the report and the lease', error);
        await pause(signal).catch(() => undefined);
        if ((error as Error).name === 'LeaseInvalid') throw error;
      }
    }
  }

  /**
   * Writes the report with these changes, and resolves when the table has acknowledged it. Writes
   * are serialized.
   */
  write(changes: Partial<ReportFields>, signal?: AbortSignal): Promise<void> {
    const done = this.#writeQueue.then(() => this.#write(changes, signal));
    // The caller handles a failure. The queue only has to continue.
    this.#writeQueue = done.catch(() => undefined);
    return done;
  }

  async #write(changes: Partial<ReportFields>, signal?: AbortSignal): Promise<void> {
    const { clock, memory, deleteWatermark, config, confirmStop } = this.#options;
    const reason = this.#checkTakeover();
    if (reason !== null) {
      await this.#signalWait().catch(logAndReturn('Signalling that this guard waits', undefined));
      throw this.#toRefusalError(reason);
    }
    if (changes.signing === true) this.distress = null;
    const record = memory.find(this.lastReport?.writer);
    // Delete the watermark first, then report it as lost.
    const lost = this.isAwaitingTakeover
      ? findLostTerm(this.lastReport, record, this.#abandonedTerm)
      : {};
    // A term that is given up at start counts as proof like any other, so the stop must be
    // confirmed.
    if (lost.relinquished && confirmStop) await confirmStop();
    if (this.isAwaitingTakeover && this.lastReport && !isFromThisDisk(this.lastReport, record)) {
      // Also for a term that was already given up, because a term in place would continue it.
      this.#options.deleteTermRecord?.();
      if (lost.relinquished) deleteWatermark();
    }
    const takeover = this.isAwaitingTakeover
      ? {
          before: this.lastReport,
          ended: this.#hasPreviousEnded(),
          separatesPromises: separatesPromises(this.lastReport?.build ?? ''),
          timing: config.timing,
        }
      : null;
    // The first report already tells the next guard what it must assume, in case it is the last.
    const promises = takeover
      ? assumePromisesAtStart(takeover, clock.monotonicMs())
      : this.#promises;
    const next = this.#buildReport({ ...lost, ...changes }, promises);
    const condition = buildReportCondition(this.#state);
    const sentMs = clock.monotonicMs();
    const progress = { writer: next.writer, acked: next.after, sent: next.sequence };
    if (takeover) memory.saveTakeover(progress, takeover.before?.writer);
    else await memory.save(progress);
    this.#state = onSent(this.#state, next.sequence);
    const reply = await this.#options.write(next, condition, signal ?? this.#options.timeout());
    if (reply.outcome === 'unknown')
      throw new Error('the outcome of writing the report is unknown');
    if (reply.outcome === 'refused') {
      await this.#onWriteRefused(reply.found);
      return;
    }
    // First, so that no loop acts on this report before its caller has seen it.
    await memory.save({ writer: next.writer, acked: next.sequence, sent: next.sequence });
    this.#state = onAcknowledged(this.#state, next, { ...this.#writerTiming, sentMs });
    this.#adoptedTerm = null;
    if (takeover) this.#promises = assumePromisesAtStart(takeover, clock.monotonicMs());
    void this.#home?.commit();
    // A rival named in a restored table is out of date, and so is the wait that has just ended.
    const { rival } = reply;
    if (rival === null || rival === this.#state.me) return;
    if (takeover && (this.#home?.moved === true || getTakeoverWait({ rival }))) return;
    this.#rival = { id: rival, atMs: clock.monotonicMs() };
  }

  /** Shows Fence that this guard is alive, and the previous guard, if it lives, that it has a rival. */
  async #signalWait(): Promise<void> {
    const { clock, markRival, read, timeout } = this.#options;
    const { me, seen } = this.#state;
    const atMs = clock.monotonicMs();
    if (!this.isAwaitingTakeover || !seen?.report) return;
    if (this.#waitSignal && elapsedMs(this.#waitSignal.atMs, atMs) < waitSignalMs) return;
    const beat = (this.#waitSignal?.beat ?? 0) + 1;
    this.#waitSignal = { beat, atMs };
    const remainingMs = getRemainingWaitMs(seen, this.#takeoverInput);
    const rival = encodeTakeoverWait(me, { beat, remainingMs });
    if (!(await markRival(seen.report, rival, timeout())))
      this.#onReportChanged(await read(timeout()));
  }

  #onReportChanged(stored: NodeReport | undefined): void {
    this.#state = onRefused(this.#state, stored, this.#options.clock.monotonicMs());
    if (this.#state.tableRolledBack) this.#options.onTableRolledBack?.();
  }

  #toRefusalError(reason: string): BatonError {
    if (!this.#state.tableRolledBack) {
      return new BatonError('NodeCloned', reason, { fix: 'docs/runbooks/NeedsPerson.md' });
    }
    return new BatonError('TableReplaced', reason, { fix: 'docs/runbooks/TableUnsafe.md' });
  }

  /**
   * Another guard has written the report: a live one on another machine, or one that has exited and
   * whose last write was delayed.
   */
  async #onWriteRefused(stored: NodeReport | undefined): Promise<never> {
    const { markRival, timeout } = this.#options;
    this.#onReportChanged(stored);
    if (stored && !this.#state.tableRolledBack) {
      await markRival(stored, this.#state.me, timeout()).catch(
        logAndReturn('Notifying the other guard', undefined),
      );
    }
    throw this.#toRefusalError(
      this.#checkTakeover() ?? 'another guard has written in the name of this node',
    );
  }

  #distress(): Distress | null {
    const key = this.#options.getKeyDistress?.();
    // An observer's health says the same in more detail.
    if (key) return key.code === this.health.distress?.code ? this.health.distress : key;
    const { clock } = this.#options;
    const rival = this.#rival;
    if (rival !== null && elapsedMs(rival.atMs, clock.monotonicMs()) < rivalShownMs) {
      return {
        code: 'NodeCloned',
        message: `another guard with this node's identity is trying to report (${rival.id}). Find the copied machine and shut it down.`,
      };
    }
    return pickDistress(this.distress, this.health.distress);
  }

  #buildReport(
    changes: Partial<ReportFields>,
    promises: Promises | null,
  ): NodeReport & { writer: string; after: number } {
    const { config, clock, diskFreeBytes } = this.#options;
    const last = this.lastReport;
    const { armedTerm, armed, asks, leaseMs, relinquished } = { ...last, ...changes };
    // The highest term seen and the promise flag are taken at the same instant. No later promise
    // goes to a lower term.
    const highestTermSeen = Math.max(changes.floor ?? 0, last?.floor ?? 0);
    const termFields =
      config.onControlPlaneLoss === 'ask'
        ? buildPromiseFields({ highestTermSeen }, promises, clock.monotonicMs())
        : { floor: highestTermSeen };
    return {
      validator: config.validator,
      node: config.node,
      sequence: nextSequence(this.#state),
      writer: this.#state.me,
      after: last?.sequence ?? 0,
      armed: armed ?? config.onControlPlaneLoss !== 'hold',
      leaseMs: leaseMs ?? config.timing.leaseMs,
      ...(armedTerm === undefined ? {} : { armedTerm }),
      ...(asks === undefined ? {} : { asks }),
      ...(relinquished === undefined ? {} : { relinquished }),
      // Never copied from the last report: only the process that enforces a ceiling may declare it.
      ...(changes.ceiling === undefined ? {} : { ceiling: changes.ceiling }),
      signing: changes.signing ?? false,
      ...termFields,
      synced: this.health.synced,
      height: this.health.height,
      build: appendProtocols(config.build, this.#digest, this.#options.follower),
      ...toDistressFields(this.#distress() ?? (changes.signing ? null : this.closedReason)),
      diskFreeBytes: diskFreeBytes(),
    };
  }
}
