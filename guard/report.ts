import type { Health } from '../chains/driver.ts';
import { BatonError } from '../core/errors.ts';
import { appendProtocols } from '../core/guard/builds.ts';
import { formatDistress, type Distress } from '../core/guard/distress.ts';
import { maxReportIntervalMs } from '../core/guard/pace.ts';
import type { Lease } from '../core/safety/lease.ts';
import {
  assumePromisesAtStart,
  buildPromiseFields,
  type Promises,
} from '../core/safety/peer-promises.ts';
import type { NodeReport } from '../core/safety/report.ts';
import {
  isFromThisDisk,
  hasEnded,
  isProvenWriter,
  isStatedEnded,
  hasLostRecord,
  findLostTerm,
  createWriterState,
  nextSequence,
  onAcknowledged,
  onRefused,
  onReportRead,
  onSent,
  buildReportCondition,
  checkTakeover,
  type WriterTiming,
  type ReportCondition,
  type WriteReply,
  type WriterState,
} from '../core/safety/sole-writer.ts';
import { findAbandonedTerm } from '../core/safety/table-identity.ts';
import { elapsedMs, type Clock, type SteadyMs } from '../core/safety/time.ts';
import type { GuardConfig } from './config.ts';
import type { HomeTable } from './table-file.ts';
import type { Memory } from './writer-file.ts';

/**
 * This node's own item in the table: what the guard says about itself, and whether it is the one
 * guard that may say it.
 */

export type Word = Pick<
  NodeReport,
  'armedTerm' | 'armed' | 'asks' | 'leaseMs' | 'signing' | 'floor' | 'relinquished' | 'ceiling'
>;

export interface ReporterOptions {
  readonly config: GuardConfig;
  readonly clock: Pick<Clock, 'steadyMs'>;
  /** Drawn for this process: 32 hex digits. */
  readonly writer: string;
  readonly read: (signal: AbortSignal) => Promise<NodeReport | undefined>;
  /** One request, never repeated by itself. */
  readonly write: (
    report: NodeReport,
    over: ReportCondition,
    signal?: AbortSignal,
  ) => Promise<WriteReply>;
  /** Leaves word for the guard that wrote this report. */
  readonly mark: (report: NodeReport, rival: string, signal?: AbortSignal) => Promise<unknown>;
  readonly memory: Memory;
  /** Deletes a watermark that is older than the node's last report. */
  readonly forget: () => void;
  /** Rejects while something that the validator's unit launched may still sign. */
  readonly confirmStop?: (() => Promise<void>) | undefined;
  readonly diskFreeBytes: () => number | null;
  /** Waits between tries to read the own item at start. */
  readonly pause: (signal: AbortSignal) => Promise<void>;
  /** The time-out of a call that has no signal of its own. */
  readonly timeout: () => AbortSignal;
  /** Which table this is, asked once. */
  readonly home: () => Promise<HomeTable>;
  /** The lease as it stands when this guard starts. */
  readonly readLease: (signal: AbortSignal) => Promise<Lease | undefined>;
  /** The highest term that this disk has seen. */
  readonly termSeen: () => number;
  /** The table was put back under this guard: what it knows of it is over, and it must end. */
  readonly onWentBack?: () => void;
}

/**
 * Whether the table has acknowledged a report.
 * @param say told why when another guard writes in its place.
 */
export const isAcknowledged = async (
  written: Promise<void>,
  say: (why: string) => void,
): Promise<boolean> => {
  try {
    await written;
    return true;
  } catch (error) {
    const { name, message } = error as Error;
    if (['NodeCloned', 'TableReplaced', 'StopUnproven'].includes(name)) say(message);
    return false;
  }
};

/** How long the word of another guard is passed on. */
const rivalShownMs = 120_000;

export class Reporter {
  readonly #options: ReporterOptions;
  #state: WriterState;
  #chain: Promise<void> = Promise.resolve();
  #promises: Promises | null = null;
  #rival: { readonly id: string; readonly atMs: SteadyMs } | null = null;
  #home: HomeTable | null = null;
  /** This guard opens no term up to this one. */
  #past = 0;
  health: Health = { synced: false, height: null, distress: null };
  /** A refusal of the guard itself; goes away with the next time it opens. */
  distress: Distress | null = null;
  /** The lease as it was read last: it may prove that an earlier term of this node is over. */
  lease: Lease | undefined;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#state = createWriterState(options.writer);
  }

  get word(): NodeReport | undefined {
    return this.#state.seen?.report;
  }

  get #held(): WriterTiming {
    const { timing, onControlPlaneLoss } = this.#options.config;
    return { leaseMs: timing.leaseMs, stopMs: timing.stopMs, timed: onControlPlaneLoss === 'stop' };
  }

  get writer(): Pick<WriterState, 'mode' | 'ackedMs'> {
    return this.#state;
  }

  /** What was promised in this node's name; null until its item was taken over. */
  get promises(): Promises | null {
    return this.#promises;
  }

  /** Records a promise. Call it before the answer leaves, so that every later report shows it. */
  promise(promises: Promises): void {
    this.#promises = promises;
  }

  /** The guard has not taken the item over yet. */
  get waits(): boolean {
    return this.#state.mode === 'new';
  }

  /** Null when this guard is the proven writer now: only then may anything be held. */
  whyUnproven(): string | null {
    if (isProvenWriter(this.#state, this.#options.clock.steadyMs(), this.#held)) return null;
    return (
      this.#whyNotWrite() ??
      'No report of this guard was acknowledged in time: it may not be the only one of its node.'
    );
  }

  #ended(): boolean {
    const { memory } = this.#options;
    return (
      this.word !== undefined &&
      (hasEnded(this.word, memory.last, memory.place) || isStatedEnded(this.word, memory.stated))
    );
  }

  #whyNotWrite(): string | null {
    const { config, clock } = this.#options;
    return checkTakeover(this.#state, {
      nowMs: clock.steadyMs(),
      timing: config.timing,
      idleReportMs: maxReportIntervalMs,
      lease: this.lease,
      ended: this.#ended(),
    });
  }

  /** True when the disk's record of the last duty does not go on from what this node has signed. */
  get lostRecord(): boolean {
    return this.word !== undefined && hasLostRecord(this.word);
  }

  /**
   * Reads what was said before in this node's name, and by which lease. Nothing may be opened
   * before that is known, so it tries until the signal.
   * @returns what binds this guard from now on.
   */
  async start(
    signal: AbortSignal,
  ): Promise<Pick<NodeReport, 'floor' | 'relinquished'> | undefined> {
    const { read, readLease, pause, clock, config, termSeen } = this.#options;
    this.#home = await this.#options.home();
    for (;;) {
      try {
        const found = await read(signal);
        // After the report: a lease that is older than what stands there was put back.
        const lease = await readLease(signal);
        this.#state = onReportRead(this.#state, found, clock.steadyMs());
        const seen = Math.max(found?.floor ?? 0, termSeen());
        this.#past = findAbandonedTerm({
          node: config.node,
          moved: this.#home.moved,
          highestTermSeen: seen,
          report: found,
          lease,
        });
        const { relinquished } = findLostTerm(found, null, this.#past);
        return this.#past === 0 || relinquished === undefined
          ? found
          : { floor: found?.floor ?? 0, relinquished };
      } catch (error) {
        if (signal.aborted) return undefined;
        await pause(signal).catch(() => undefined);
        if ((error as Error).name === 'LeaseInvalid') throw error;
      }
    }
  }

  /**
   * Writes the item with this changed. Resolves when the table has acknowledged it. One write at a
   * time.
   */
  write(word: Partial<Word>, signal?: AbortSignal): Promise<void> {
    const done = this.#chain.then(() => this.#write(word, signal));
    this.#chain = done.catch(() => undefined);
    return done;
  }

  async #write(word: Partial<Word>, signal?: AbortSignal): Promise<void> {
    const { clock, memory, forget, config, confirmStop } = this.#options;
    const why = this.#whyNotWrite();
    if (why !== null) throw this.#closed(why);
    if (word.signing === true) this.distress = null;
    // Delete the watermark first, then report it as lost.
    const lost = this.waits ? findLostTerm(this.word, memory.last, this.#past) : {};
    // A term that is given up at start is a proof like any other.
    if (lost.relinquished && confirmStop) await confirmStop();
    if (lost.relinquished && this.word && !isFromThisDisk(this.word, memory.last)) forget();
    const next = this.#next({ ...lost, ...word });
    const over = buildReportCondition(this.#state);
    const taken = this.waits
      ? { before: this.word, ended: this.#ended(), timing: config.timing }
      : null;
    const sentMs = clock.steadyMs();
    // The record of the guard before is needed until this one has taken over.
    if (!this.waits) memory.save({ writer: next.writer, acked: next.after, sent: next.sequence });
    this.#state = onSent(this.#state, next.sequence);
    const reply = await this.#options.write(next, over, signal ?? this.#options.timeout());
    if (reply.outcome === 'unknown') throw new Error('it is not known who wrote this report');
    if (reply.outcome === 'refused') {
      await this.#refused(reply.found);
      return;
    }
    this.#state = onAcknowledged(this.#state, next, { ...this.#held, sentMs });
    if (taken) this.#promises = assumePromisesAtStart(taken, clock.steadyMs());
    memory.save({ writer: next.writer, acked: next.sequence, sent: next.sequence });
    void this.#home?.settle();
    // A rival named in a restored table is old news.
    const copied = taken !== null && this.#home?.moved === true;
    if (reply.rival !== null && reply.rival !== this.#state.me && !copied) {
      this.#rival = { id: reply.rival, atMs: clock.steadyMs() };
    }
  }

  #closed(why: string): BatonError {
    if (!this.#state.tableRolledBack) {
      return new BatonError('NodeCloned', why, { fix: 'docs/runbooks/NeedsPerson.md' });
    }
    return new BatonError('TableReplaced', why, { fix: 'docs/runbooks/TableUnsafe.md' });
  }

  /**
   * Another guard has written here: alive on another machine, or a late word of one that has ended.
   */
  async #refused(found: NodeReport | undefined): Promise<never> {
    const { clock, mark, timeout } = this.#options;
    this.#state = onRefused(this.#state, found, clock.steadyMs());
    const { tableRolledBack: wentBack } = this.#state;
    if (wentBack) this.#options.onWentBack?.();
    else if (found) await mark(found, this.#state.me, timeout()).catch(() => undefined);
    throw this.#closed(this.#whyNotWrite() ?? 'another guard has written in the name of this node');
  }

  #distress(): Distress | null {
    const { clock } = this.#options;
    const rival = this.#rival;
    if (rival !== null && elapsedMs(rival.atMs, clock.steadyMs()) < rivalShownMs) {
      return {
        code: 'NodeCloned',
        message: `another guard with this node's identity wants to write here (${rival.id}): find the copied machine and take it down.`,
      };
    }
    return this.distress ?? this.health.distress;
  }

  #next(word: Partial<Word>): NodeReport & { writer: string; after: number } {
    const { config, clock, diskFreeBytes } = this.#options;
    const last = this.word;
    const { armedTerm, armed, asks, leaseMs, relinquished } = { ...last, ...word };
    // Floor and promise flag are taken at one instant. No later promise goes to a term below that
    // floor.
    const floor = Math.max(word.floor ?? 0, last?.floor ?? 0);
    const told =
      config.onControlPlaneLoss === 'ask'
        ? buildPromiseFields({ highestTermSeen: floor }, this.#promises, clock.steadyMs())
        : { floor };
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
      // Never from the last report: only the process that enforces a ceiling may name it.
      ...(word.ceiling === undefined ? {} : { ceiling: word.ceiling }),
      signing: word.signing ?? false,
      ...told,
      synced: this.health.synced,
      height: this.health.height,
      build: appendProtocols(config.build),
      distress: formatDistress(this.#distress()),
      diskFreeBytes: diskFreeBytes(),
    };
  }
}
