import type { Term } from './ids.ts';
import type { Lease } from './lease.ts';
import { stopsWithoutTable, type NodeReport } from './report.ts';
import { addMs, durationMs, elapsedMs, type DurationMs, type MonotonicMs } from './time.ts';
import { lapseMs, type Timing } from './timing.ts';
import { isFromThisDisk, type WriterRecord } from './writer-record.ts';

/**
 * Ensures that only one guard acts for a node, even if the node's identity was copied to other
 * machines. A guard may open a term only while it is the proven writer of the node's report:
 *
 *     new ── takes over ──▶ writer ── a write is refused ──▶ displaced
 *
 * A new guard takes over once the previous writer has ended (writer-record.ts), is fenced, or has
 * been silent for longer than it could hold a term. Each write is conditional on the report that it
 * replaces. Two machines resumed from one memory image share the writer id and every counter, but
 * the table refuses one of them.
 */

/**
 * The condition for writing a report: the table holds this guard's last acknowledged report, or a
 * later one whose response was lost.
 */
export interface ReportCondition {
  readonly me: string;
  /**
   * The report to replace, or null if there is none. `writer` is null if that report names no
   * writer.
   */
  readonly base: { readonly writer: string | null; readonly sequence: number } | null;
}

/**
 * The result of writing a report. It is also `unknown` if the table already holds exactly this
 * report, because a clone of this guard may have written it.
 */
export type WriteReply =
  | {
      readonly outcome: 'done';
      /** The id of another guard that has tried to take over this report, or null. */
      readonly rival: string | null;
    }
  | { readonly outcome: 'unknown' }
  | { readonly outcome: 'refused'; readonly found: NodeReport | undefined };

/** The reference model of the condition that adapters/aws/stores/report.ts sends to DynamoDB. */
export const meetsReportCondition = (
  stored: NodeReport | undefined,
  condition: ReportCondition,
  sequence: number,
): boolean => {
  const { base, me } = condition;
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
   * The last report seen in the table, and since when it has been unchanged. Null before the first
   * read.
   */
  readonly seen: { readonly report: NodeReport | undefined; readonly sinceMs: MonotonicMs } | null;
  /**
   * When the last acknowledged write was sent. Null before the first one, and after another guard
   * has written.
   */
  readonly ackedMs: MonotonicMs | null;
  /**
   * False after a lapse until two consecutive reports are acknowledged, because a clone of this
   * guard may have written in between.
   */
  readonly confirmed: boolean;
  /** The highest sequence number sent. */
  readonly sent: number;
  /** True if this guard was displaced by a table restore instead of a rival. */
  readonly tableRolledBack: boolean;
}

export const createWriterState = (me: string): WriterState => ({
  me,
  mode: 'new',
  seen: null,
  ackedMs: null,
  confirmed: false,
  sent: 0,
  tableRolledBack: false,
});

/**
 * @param nowMs when the response arrived, because the report may have been written as late as that.
 */
export const onReportRead = (
  state: WriterState,
  report: NodeReport | undefined,
  nowMs: MonotonicMs,
): WriterState => {
  const previous = state.seen;
  const unchanged =
    previous !== null &&
    previous.report?.writer === report?.writer &&
    previous.report?.sequence === report?.sequence;
  return { ...state, seen: { report, sinceMs: unchanged ? previous.sinceMs : nowMs } };
};

/** True if the report's writer declared a term and has not relinquished it. */
const mayHoldTerm = ({ armedTerm, relinquished }: NodeReport): boolean =>
  (armedTerm ?? 0) > (relinquished?.term ?? 0);

const isLaterTerm = ({ armedTerm }: NodeReport, lease: Lease): boolean =>
  lease.term > (armedTerm ?? 0);

/** True if the lease has a proof that the report's writer cannot sign in the term that it declared. */
const isFenced = (report: NodeReport, lease: Lease | undefined): boolean =>
  lease?.phase === 'FENCED' && lease.evidence?.node === report.node && isLaterTerm(report, lease);

/**
 * A guard that is unarmed, or relies on peer promises, keeps signing without the table. Its silence
 * counts only when another node holds a later term.
 */
const maySignWithoutTable = (report: NodeReport, lease: Lease | undefined): boolean => {
  if (stopsWithoutTable(report) || !mayHoldTerm(report)) return false;
  const settled = lease?.phase === 'HELD' || lease?.phase === 'RELEASED';
  return !(settled && lease.holder !== report.node && isLaterTerm(report, lease));
};

/**
 * How long a report must stay unchanged before its writer has certainly stopped. A standby reports
 * less often, so it gets more time: a clone must not displace a live guard.
 */
const requiredSilenceMs = (
  report: NodeReport,
  { timing, idleReportMs }: Pick<TakeoverInput, 'timing' | 'idleReportMs'>,
): DurationMs => {
  const closedMs = lapseMs(durationMs(report.leaseMs), timing);
  return mayHoldTerm(report)
    ? closedMs
    : durationMs(Math.max(closedMs, lapseMs(idleReportMs, timing)));
};

export interface TakeoverInput {
  readonly nowMs: MonotonicMs;
  readonly timing: Pick<Timing, 'drift' | 'marginMs'>;
  /** The maximum interval between two reports of a guard that holds no term. */
  readonly idleReportMs: DurationMs;
  readonly lease: Lease | undefined;
  /** The result of `hasEnded` for the last report seen. */
  readonly ended: boolean;
}

/**
 * How much longer a new guard must wait for the writer of the report that it has seen. Null if
 * waiting does not help.
 */
export const getRemainingWaitMs = (
  { report, sinceMs }: NonNullable<WriterState['seen']>,
  input: TakeoverInput,
): DurationMs | null => {
  if (report === undefined || input.ended) return durationMs(0);
  if (mayHoldTerm(report) && isFenced(report, input.lease)) return durationMs(0);
  if (maySignWithoutTable(report, input.lease)) return null;
  const silentMs = elapsedMs(sinceMs, input.nowMs);
  return durationMs(Math.max(0, requiredSilenceMs(report, input) - silentMs));
};

/** Returns why this guard may not write its report yet, or null if it may. */
export const checkTakeover = (
  { mode, seen, tableRolledBack }: WriterState,
  input: TakeoverInput,
): string | null => {
  if (mode === 'writer') return null;
  if (tableRolledBack) {
    return 'TableReplaced: the table was rolled back to an earlier state; this guard stays closed until it is restarted.';
  }
  if (mode === 'displaced') {
    return 'NodeCloned: another guard has this node identity; this one stays closed until it is restarted.';
  }
  if (seen === null) return "This node's last report has not been read yet.";
  const { report } = seen;
  const remainingMs = getRemainingWaitMs(seen, input);
  // Stryker disable next-line ConditionalExpression: equivalent because without a report no wait remains
  if (report === undefined) return null;
  if (remainingMs === 0) return null;
  if (remainingMs !== null) {
    return `The previous guard may still run on another machine. This one takes over once that guard's report has not changed for ${requiredSilenceMs(report, input)} ms.`;
  }
  const until = `until a failover has fenced this node, or an operator declares the end of ${report.writer ?? 'that guard'} here`;
  return `NodeUnproven: the previous guard signs without AWS, and may still run on another machine. This one stays closed ${until} (docs/runbooks/GuardSilent.md).`;
};

/**
 * Whether a client that a new guard has adopted in `term` may go on signing. Until the table responds,
 * that guard is in the position of its unarmed predecessor during an outage. From then on, its first
 * report must be able to take over at once and give up nothing.
 * @param input `abandonedTerm` is the result of `findAbandonedTerm` in table-identity.ts.
 */
export const mayKeepAdopted = (
  { mode, seen }: WriterState,
  term: Term,
  { ended, abandonedTerm }: Pick<TakeoverInput, 'ended'> & { readonly abandonedTerm: number },
): boolean => {
  if (seen === null) return true;
  const { report } = seen;
  if (mode !== 'new' || report?.armedTerm !== term) return false;
  return !report.armed && mayHoldTerm(report) && ended && abandonedTerm === 0;
};

export const buildReportCondition = ({ me, seen }: WriterState): ReportCondition => ({
  me,
  base:
    seen?.report === undefined
      ? null
      : { writer: seen.report.writer ?? null, sequence: seen.report.sequence },
});

/** The next sequence number: above every one that this guard has seen or sent. */
export const nextSequence = ({ seen, sent }: WriterState): number =>
  Math.max(sent, seen?.report?.sequence ?? 0) + 1;

export const onSent = (state: WriterState, sequence: number): WriterState => ({
  ...state,
  sent: Math.max(state.sent, sequence),
});

/**
 * How long an acknowledged report lets its guard hold a term. If `timed` is false (policies `hold`
 * and `ask`), it may hold until it sees that another guard has taken over.
 */
export interface WriterTiming {
  readonly leaseMs: DurationMs;
  readonly stopMs: DurationMs;
  readonly timed: boolean;
}

/** When the last acknowledgement lapses. Null if there is none, or if it never does. */
export const getProofEndMs = (
  { ackedMs }: Pick<WriterState, 'ackedMs'>,
  { leaseMs, stopMs, timed }: WriterTiming,
): MonotonicMs | null =>
  ackedMs !== null && timed ? addMs(ackedMs, durationMs(leaseMs - stopMs)) : null;

/** True while no other guard with this node's identity can have taken over. */
export const isProvenWriter = (
  state: WriterState,
  nowMs: MonotonicMs,
  timing: WriterTiming,
): boolean =>
  state.ackedMs !== null && state.confirmed && nowMs < (getProofEndMs(state, timing) ?? Infinity);

/** @param timing `sentMs` is when the report was sent. */
export const onAcknowledged = (
  state: WriterState,
  report: NodeReport,
  timing: WriterTiming & { sentMs: MonotonicMs },
): WriterState => {
  if (state.mode === 'displaced') return state;
  // A new guard has no earlier acknowledgement that could have lapsed.
  const confirmed = !state.confirmed || isProvenWriter(state, timing.sentMs, timing);
  return {
    ...state,
    mode: 'writer',
    seen: { report, sinceMs: timing.sentMs },
    ackedMs: timing.sentMs,
    confirmed,
  };
};

/**
 * A report's sequence only increases. If it has decreased or the report is gone, the table was
 * restored.
 */
const isRolledBack = ({ seen }: WriterState, stored: NodeReport | undefined): boolean =>
  seen?.report !== undefined && (stored === undefined || stored.sequence < seen.report.sequence);

/**
 * The condition allows all of this guard's own writes. A refusal therefore means a rival guard or a
 * restored table.
 */
export const onRefused = (
  state: WriterState,
  stored: NodeReport | undefined,
  nowMs: MonotonicMs,
): WriterState => {
  const tableRolledBack = isRolledBack(state, stored);
  return state.mode === 'new' && !tableRolledBack
    ? onReportRead(state, stored, nowMs)
    : { ...state, mode: 'displaced', ackedMs: null, tableRolledBack };
};

/**
 * The term that a starting guard gives up because its disk does not match the node's last report.
 * It never opens the gate for that term again, and its last duty in that term is unknown.
 * @param abandonedTerm the result of `findAbandonedTerm` in table-identity.ts, or 0 to check only
 * the disk.
 */
export const findLostTerm = (
  report: NodeReport | undefined,
  record: WriterRecord | null,
  abandonedTerm = 0,
): Pick<NodeReport, 'relinquished'> => {
  const declared =
    report === undefined || isFromThisDisk(report, record) ? 0 : (report.armedTerm ?? 0);
  const lost = Math.max(declared, abandonedTerm);
  return lost > (report?.relinquished?.term ?? 0)
    ? { relinquished: { term: lost as Term, watermark: null } }
    : {};
};

/**
 * True if the record of the last duty was lost in the most recently opened term, so that the duty
 * on disk cannot be trusted.
 */
export const hasLostRecord = ({
  armedTerm,
  relinquished,
}: Pick<NodeReport, 'armedTerm' | 'relinquished'>): boolean =>
  armedTerm !== undefined && relinquished?.term === armedTerm;
