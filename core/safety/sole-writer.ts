import type { Term } from './ids.ts';
import type { Lease } from './lease.ts';
import type { NodeReport } from './report.ts';
import { addMs, durationMs, elapsedMs, type DurationMs, type SteadyMs } from './time.ts';
import { lapseMs, type Timing } from './timing.ts';

/**
 * One guard for one node identity, on however many machines that identity has been copied to. A
 * guard may hold only while it is the proven writer of the node's own item:
 *
 *     new ── takes over what has ended, or has stood still for longer than its writer can hold ──► writer ── its write is refused ──► displaced
 *
 * Each write names the report that it replaces. Two machines resumed from one memory image share
 * the id and every number, yet the table refuses one of them.
 */

/**
 * The condition of a report's write: the table holds this guard's last acknowledged report, or a
 * later one whose reply was lost.
 */
export interface ReportCondition {
  readonly me: string;
  /** Null: no item. A writer of null: the item of a guard that named none. */
  readonly base: { readonly writer: string | null; readonly sequence: number } | null;
}

/**
 * What a write did. `unknown` also when exactly this item stands there: a copy of this guard may
 * have written it.
 */
export type WriteReply =
  | {
      readonly outcome: 'done';
      /** Another guard has left word that it wants this item. */
      readonly rival: string | null;
    }
  | { readonly outcome: 'unknown' }
  | { readonly outcome: 'refused'; readonly found: NodeReport | undefined };

/** The condition that adapters/aws/report.ts puts to the table, in plain words. */
export const standsOn = (
  stored: NodeReport | undefined,
  over: ReportCondition,
  sequence: number,
): boolean => {
  const { base, me } = over;
  if (stored === undefined) return base === null;
  if (
    stored.writer === me &&
    stored.after === (base?.sequence ?? 0) &&
    stored.sequence < sequence
  ) {
    return true;
  }
  return (
    base !== null && (stored.writer ?? null) === base.writer && stored.sequence === base.sequence
  );
};

export interface WriterState {
  readonly me: string;
  readonly mode: 'new' | 'writer' | 'displaced';
  /**
   * What the table showed last, and since when it has shown just that. Null before the first look.
   */
  readonly seen: { readonly report: NodeReport | undefined; readonly sinceMs: SteadyMs } | null;
  /**
   * When the last acknowledged write was sent. Null until there is one, and again when another
   * guard has written.
   */
  readonly ackedMs: SteadyMs | null;
  /**
   * False after a lapse, until two reports in a row are acknowledged: a copy of this guard may have
   * written in between.
   */
  readonly firm: boolean;
  /** Highest number of a write that was sent. */
  readonly sent: number;
  /** A restored table displaced this guard, not a rival. */
  readonly wentBack: boolean;
}

export const newWriter = (me: string): WriterState => ({
  me,
  mode: 'new',
  seen: null,
  ackedMs: null,
  firm: false,
  sent: 0,
  wentBack: false,
});

/** @param nowMs when the answer was there: what it shows may have been written that late. */
export const onSeen = (
  state: WriterState,
  report: NodeReport | undefined,
  nowMs: SteadyMs,
): WriterState => {
  const before = state.seen;
  const same =
    before !== null &&
    before.report?.writer === report?.writer &&
    before.report?.sequence === report?.sequence;
  return { ...state, seen: { report, sinceMs: same ? before.sinceMs : nowMs } };
};

/** What this machine remembers of the guard that wrote here last. */
export interface Remembered {
  readonly writer: string;
  /**
   * Its last report that was acknowledged here, and the last one that it was about to send: on the
   * disk before it left.
   */
  readonly acked: number;
  readonly sent: number;
  /** The boot and the network namespace, in which one guard can have the lock. */
  readonly place: string;
}

/**
 * True when the report was written from this very disk. A guard on a copy of it would have sent
 * higher numbers.
 */
export const continues = (report: NodeReport, remembered: Remembered | null): boolean =>
  remembered !== null &&
  remembered.writer === report.writer &&
  remembered.acked <= report.sequence &&
  report.sequence <= remembered.sent;

/**
 * True when the writer of that report ran here and has ended: it ran in this very boot and
 * namespace, where this guard now has the lock. The report must be the last that was acknowledged
 * here: of two copies of one memory, each may have sent the one after it.
 */
export const hasEnded = (
  report: NodeReport,
  remembered: Remembered | null,
  place: string | null,
): boolean =>
  remembered !== null &&
  remembered.place === place &&
  remembered.writer === report.writer &&
  remembered.acked === report.sequence;

/**
 * True when a person has stated that the writer of this report has ended, by its id: it is drawn
 * anew each time, so one statement is about one guard.
 */
export const isStated = ({ writer }: NodeReport, stated: string | null): boolean =>
  writer === stated;

/** It has declared a term and not given it up since: the guard that wrote this may hold it. */
const mayHold = ({ armedTerm, relinquished }: NodeReport): boolean =>
  (armedTerm ?? 0) > (relinquished?.term ?? 0);

/**
 * A guard that is unarmed, or asks others, signs on without the table. Its term is over for certain
 * once another node holds a later one.
 */
const mayHoldOn = (report: NodeReport, lease: Lease | undefined): boolean => {
  const { armedTerm = 0, armed, asks } = report;
  if ((armed && asks === undefined) || !mayHold(report)) return false;
  const settled = lease?.phase === 'HELD' || lease?.phase === 'RELEASED';
  return !(settled && lease.holder !== report.node && lease.term > armedTerm);
};

/**
 * How long a report must stay unchanged before its writer has surely stopped. A standby reports
 * seldom, so it gets more time: a copy must not displace a live guard.
 */
const stillMs = (
  report: NodeReport,
  { timing, seldomMs }: Pick<TakeoverInput, 'timing' | 'seldomMs'>,
): DurationMs => {
  const closedMs = lapseMs(durationMs(report.leaseMs), timing);
  return mayHold(report) ? closedMs : durationMs(Math.max(closedMs, lapseMs(seldomMs, timing)));
};

export interface TakeoverInput {
  readonly nowMs: SteadyMs;
  readonly timing: Pick<Timing, 'drift' | 'marginMs'>;
  /** Longest time between two reports of a guard that holds nothing. */
  readonly seldomMs: DurationMs;
  readonly lease: Lease | undefined;
  /** `hasEnded` of the report that was seen. */
  readonly ended: boolean;
}

/** Why this guard may not write yet, in a sentence, or null. */
export const whyNotWrite = (
  { mode, seen, wentBack }: WriterState,
  { nowMs, timing, seldomMs, lease, ended }: TakeoverInput,
): string | null => {
  if (mode === 'writer') return null;
  if (wentBack) {
    return 'TableReplaced: the table was put back to an earlier state; this guard stays closed until it is started anew.';
  }
  if (mode === 'displaced') {
    return 'NodeCloned: another guard has this node identity; this one stays closed until it is started anew.';
  }
  if (seen === null) return 'What this node said last is not known yet.';
  const { report, sinceMs } = seen;
  if (report === undefined || ended) return null;
  const neededMs = stillMs(report, { timing, seldomMs });
  if (elapsedMs(sinceMs, nowMs) < neededMs) {
    return `Waits until the guard that wrote before is surely closed: its report must stand still for ${neededMs} ms.`;
  }
  if (!mayHoldOn(report, lease)) return null;
  const until = `until another node has held a term after ${report.armedTerm}, or a person states the end of ${report.writer ?? 'it'} here`;
  return `NodeUnproven: the guard before signs on through an outage and has not provably ended: closed ${until}.`;
};

export const overOf = ({ me, seen }: WriterState): ReportCondition => ({
  me,
  base:
    seen?.report === undefined
      ? null
      : { writer: seen.report.writer ?? null, sequence: seen.report.sequence },
});

/** The number of the next write: above all that this guard has seen or sent. */
export const nextSequence = ({ seen, sent }: WriterState): number =>
  Math.max(sent, seen?.report?.sequence ?? 0) + 1;

export const onSent = (state: WriterState, sequence: number): WriterState => ({
  ...state,
  sent: Math.max(state.sent, sequence),
});

/**
 * How long an acknowledged report lets its guard hold. Without `timed` (policies `hold` and `ask`):
 * until it is seen that another has taken over.
 */
export interface WriterTiming {
  readonly leaseMs: DurationMs;
  readonly stopMs: DurationMs;
  readonly timed: boolean;
}

/** True while no other guard of this node identity can have taken over. */
export const isProven = (
  { ackedMs, firm }: WriterState,
  nowMs: SteadyMs,
  { leaseMs, stopMs, timed }: WriterTiming,
): boolean =>
  ackedMs !== null && firm && (!timed || nowMs < addMs(ackedMs, durationMs(leaseMs - stopMs)));

/** @param of.sentMs when it was sent; `of.leaseMs` and `of.stopMs` as for `isProven`. */
export const onAcknowledged = (
  state: WriterState,
  report: NodeReport,
  of: WriterTiming & { sentMs: SteadyMs },
): WriterState => {
  if (state.mode === 'displaced') return state;
  // A new guard has no earlier acknowledgement that could have lapsed.
  const firm = !state.firm || isProven(state, of.sentMs, of);
  return {
    ...state,
    mode: 'writer',
    seen: { report, sinceMs: of.sentMs },
    ackedMs: of.sentMs,
    firm,
  };
};

/**
 * A report's sequence only rises. If it has fallen or the report is gone, the table was restored.
 */
const isOlder = ({ seen }: WriterState, found: NodeReport | undefined): boolean =>
  seen?.report !== undefined && (found === undefined || found.sequence < seen.report.sequence);

/**
 * The condition allows all of this guard's own writes. A refusal therefore means a rival guard or a
 * restored table.
 */
export const onRefused = (
  state: WriterState,
  found: NodeReport | undefined,
  nowMs: SteadyMs,
): WriterState => {
  const wentBack = isOlder(state, found);
  return state.mode === 'new' && !wentBack
    ? onSeen(state, found, nowMs)
    : { ...state, mode: 'displaced', ackedMs: null, wentBack };
};

/**
 * The term that a starting guard gives up because its disk does not match the node's last report.
 * It never opens that term again, and the last duty in it is unknown.
 * @param past the result of `givenUp` in table-identity.ts; 0 when only the disk is judged.
 */
export const lostTermOf = (
  report: NodeReport | undefined,
  remembered: Remembered | null,
  past = 0,
): Pick<NodeReport, 'relinquished'> => {
  const declared =
    report === undefined || continues(report, remembered) ? 0 : (report.armedTerm ?? 0);
  const lost = Math.max(declared, past);
  return lost > (report?.relinquished?.term ?? 0)
    ? { relinquished: { term: lost as Term, watermark: null } }
    : {};
};

/**
 * A guard's word that the lease gives it a term which it has given up: only a new term lets this
 * node sign again.
 */
export const recordLost = 'RecordLost';

/**
 * True when the record of the last duty was lost in the term that was opened last: what the disk
 * says is not the last duty.
 */
export const lostRecord = ({
  armedTerm,
  relinquished,
}: Pick<NodeReport, 'armedTerm' | 'relinquished'>): boolean =>
  armedTerm !== undefined && relinquished?.term === armedTerm;
