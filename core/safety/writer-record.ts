import type { NodeReport } from './report.ts';

/**
 * What a node's disk proves about the guard that wrote the node's report. The disk may be a copy of
 * one on which that guard still runs, so finding a guard's record does not show that it has ended.
 */

/** One boot of a machine whose identity no copy of its disk can have. */
export interface Boot {
  readonly machine: string;
  readonly id: string;
}

/** Where a guard runs. Null means unknown, and proves nothing. */
export interface Location {
  /** The boot and the network namespace, within which only one guard can hold the lock. */
  readonly place: string | null;
  readonly boot: Boot | null;
}

/** What a guard records before each report leaves, and again when it is acknowledged. */
export interface WriterRecord {
  readonly writer: string;
  /** The sequence number of its last acknowledged report, or of the one that it takes over. */
  readonly acked: number;
  /** The last sequence number that it was about to send. */
  readonly sent: number;
  readonly place: string;
  readonly boot?: Boot | null;
  /** It has verified that nothing can sign, and will neither sign nor report again. */
  readonly closed?: boolean;
}

export type WriterProgress = Pick<WriterRecord, 'writer' | 'acked' | 'sent'>;

export interface WriterRecords {
  /** The last guard that had a report acknowledged. */
  readonly last: WriterRecord | null;
  /** The latest guards that tried to take over, as of that attempt. Oldest first. */
  readonly takeovers: readonly WriterRecord[];
}

const maxTakeovers = 8;

export const findWriterRecord = (
  { last, takeovers }: WriterRecords,
  writer: string | undefined,
): WriterRecord | null => {
  const takeover = takeovers.find((record) => record.writer === writer);
  return last !== null && last.writer === writer ? { ...takeover, ...last } : (takeover ?? null);
};

/**
 * Failed attempts never push out the guard whose report they tried to replace.
 * @param replaced that guard, which is not `last` if it died before its first reply.
 */
export const withTakeover = (
  records: WriterRecords,
  record: WriterRecord,
  replaced?: string,
): WriterRecords => {
  const all = [...records.takeovers.filter(({ writer }) => writer !== record.writer), record];
  const takeovers = all.filter(
    ({ writer }, index) =>
      index >= all.length - maxTakeovers || writer === records.last?.writer || writer === replaced,
  );
  return { ...records, takeovers };
};

export const withClosed = (records: WriterRecords, writer: string): WriterRecords => ({
  ...records,
  takeovers: records.takeovers.map((record) =>
    record.writer === writer ? { ...record, closed: true } : record,
  ),
});

/**
 * True if the report is the last one acknowledged on this disk, or one that was sent to replace it.
 * Any later report comes from a machine that went on after this disk was copied from it.
 */
export const isFromThisDisk = (report: NodeReport, record: WriterProgress | null): boolean =>
  record !== null &&
  record.writer === report.writer &&
  (report.sequence === record.acked ||
    (report.after === record.acked && report.sequence <= record.sent));

/**
 * True if a disk belongs to the report's writer, so that a fence command counts there. A guard that
 * died before its first reply is only among the takeovers, and can have written no later report.
 */
export const isWritersDisk = (
  report: NodeReport,
  disk: { readonly writer: string | null; readonly takeovers: readonly WriterProgress[] },
): boolean =>
  report.writer === disk.writer || disk.takeovers.some((record) => isFromThisDisk(report, record));

/** A machine runs one boot at a time. */
const hasRebooted = ({ boot: before }: WriterRecord, { boot: now }: Location): boolean =>
  now !== null && before?.machine === now.machine && before.id !== now.id;

/**
 * True if the report's writer can provably never sign again. There are three proofs:
 *
 * - It recorded that it had closed. That holds on every copy of the disk, and the conditional write
 *   admits only one of the successors.
 * - It ran in the boot and namespace where this guard now holds the lock.
 * - It ran in another boot of this machine.
 *
 * A clone of the writer's memory may have sent a report that this disk knows as unacknowledged. But
 * that was the clone's first, so it can sign only within two leases of the cloning, as any clone
 * can.
 */
export const hasEnded = (
  report: NodeReport,
  record: WriterRecord | null,
  here: Location,
): boolean =>
  // Stryker disable next-line ConditionalExpression: equivalent because no report is from this disk without a record
  record !== null &&
  isFromThisDisk(report, record) &&
  (record.closed === true || record.place === here.place || hasRebooted(record, here));

/**
 * True if an operator has stated that the report's writer has exited. Writer ids are random, so a
 * statement applies to one guard process only.
 */
export const isStatedEnded = ({ writer }: NodeReport, statedWriter: string | null): boolean =>
  writer === statedWriter;
