import * as z from 'zod';
import { nodeId, type NodeId } from './ids.ts';
import type { Lease } from './lease.ts';
import type { NodeReport } from './report.ts';
import { isEstimate, isSameMark, watermark, type Watermark } from './watermark.ts';

/**
 * Duties that are known to be signed. A floor may be an estimate, which two operators can lower. A
 * recorded vote is a fact, and no floor ever falls below it.
 *
 * The lease keeps only the latest proof, and a report only the latest relinquish. The caller
 * therefore appends both to the validator's vote log before any write that drops the proof.
 */

export const recordedVote = z.strictObject({
  /** The node whose disk holds the vote; null if it is unknown or not a node of this validator. */
  node: nodeId.nullable(),
  watermark,
});
export type RecordedVote = z.infer<typeof recordedVote>;

/** A halted chain adds almost no entries, so the vote that it waits for is never evicted. */
export const maxLoggedVotes = 64;

/** A node that signed nothing in its term reports the floor that it was given. */
export const votesAt = (node: NodeId | null, mark: Watermark | null | undefined): RecordedVote[] =>
  mark && !isEstimate(mark) ? [{ node, watermark: mark }] : [];

/** A CometBFT handover begins with a line that names its vote. */
const parseHandoverVote = (bytes: string, fallback: Watermark | null): Watermark | null => {
  try {
    return watermark.parse(JSON.parse(atob(bytes).replace(/\n.*/s, '')));
  } catch {
    return fallback;
  }
};

/** A handover proves a vote even if the report's watermark is a higher, estimated floor. */
const handedOverVotes = ({ node, relinquished }: NodeReport): RecordedVote[] => {
  if (!relinquished?.handover) return [];
  const mark = parseHandoverVote(relinquished.handover.bytes, relinquished.watermark);
  return mark === null ? [] : [{ node, watermark: mark }];
};

/**
 * The votes in the lease's proof, of any kind, and in the reports. Later holders inherit a vote as
 * their floor and report it too, so the entries most likely to name its signer come first.
 */
export const findVotes = (
  { evidence }: Pick<Lease, 'evidence'>,
  reports: readonly (NodeReport | undefined)[],
): RecordedVote[] => {
  const present = reports.filter((report) => report !== undefined);
  return [
    ...present.flatMap(handedOverVotes),
    ...(evidence ? votesAt(evidence.node, evidence.watermark) : []),
    ...present.flatMap(({ node, relinquished }) => votesAt(node, relinquished?.watermark)),
  ];
};

/**
 * A proof that was dropped without logging, by an earlier release or by `baton retire`, has left its
 * vote only in the floor. The next estimate would hide it.
 */
export const votesInFloor = ({ watermark: floor }: Pick<Lease, 'watermark'>): RecordedVote[] =>
  floor?.kind === 'consensus' ? votesAt(null, floor) : [];

/** Returns the log with these votes, or null if it has them all. A duty keeps its first node. */
export const appendVotes = (
  log: readonly RecordedVote[],
  votes: readonly RecordedVote[],
): RecordedVote[] | null => {
  const next = [...log];
  for (const vote of votes) {
    if (!next.some((known) => isSameMark(known.watermark, vote.watermark))) next.push(vote);
  }
  return next.length === log.length ? null : next.slice(-maxLoggedVotes);
};
