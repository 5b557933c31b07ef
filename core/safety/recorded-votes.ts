import * as z from 'zod';
import { nodeId, type NodeId } from './ids.ts';
import type { Lease } from './lease.ts';
import type { NodeReport } from './report.ts';
import { isEstimate, isSameWatermark, watermark, type Watermark } from './watermark.ts';

/**
 * Duties that are known to have been signed. A starting watermark may be an estimate, which two
 * operators can lower. A recorded vote is a fact, and the starting watermark never falls below it.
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

/**
 * Skips estimates: a node that signed nothing in its term reports the starting watermark that it
 * was given.
 */
export const toRecordedVotes = (
  node: NodeId | null,
  duty: Watermark | null | undefined,
): RecordedVote[] => (duty && !isEstimate(duty) ? [{ node, watermark: duty }] : []);

/** A CometBFT handover begins with a line that names its vote. */
const parseHandoverVote = (bytes: string, fallback: Watermark | null): Watermark | null => {
  try {
    return watermark.parse(JSON.parse(atob(bytes).replace(/\n.*/s, '')));
  } catch {
    return fallback;
  }
};

/** A handover proves a vote even if the report's watermark is a higher estimate. */
const findHandoverVotes = ({ node, relinquished }: NodeReport): RecordedVote[] => {
  if (!relinquished?.handover) return [];
  const duty = parseHandoverVote(relinquished.handover.bytes, relinquished.watermark);
  return duty === null ? [] : [{ node, watermark: duty }];
};

/**
 * Finds the votes in the lease's proof, of any kind, and in the reports. Later holders inherit a
 * vote as their starting watermark and report it too, so the entries most likely to name its signer
 * come first.
 */
export const findVotes = (
  { evidence }: Pick<Lease, 'evidence'>,
  reports: readonly (NodeReport | undefined)[],
): RecordedVote[] => {
  const present = reports.filter((report) => report !== undefined);
  return [
    ...present.flatMap(findHandoverVotes),
    ...(evidence ? toRecordedVotes(evidence.node, evidence.watermark) : []),
    ...present.flatMap(({ node, relinquished }) => toRecordedVotes(node, relinquished?.watermark)),
  ];
};

/**
 * If an earlier version or `baton retire` dropped a proof without logging it, its vote survives
 * only in the lease's watermark. The next estimate would hide it.
 */
export const findVotesInLeaseWatermark = ({
  watermark: startingWatermark,
}: Pick<Lease, 'watermark'>): RecordedVote[] =>
  startingWatermark?.kind === 'consensus' ? toRecordedVotes(null, startingWatermark) : [];

/**
 * Returns the log with these votes appended, or null if it already has them all. A duty stays
 * attributed to the first node logged for it.
 */
export const appendVotes = (
  log: readonly RecordedVote[],
  votes: readonly RecordedVote[],
): RecordedVote[] | null => {
  const next = [...log];
  for (const vote of votes) {
    if (!next.some((known) => isSameWatermark(known.watermark, vote.watermark))) next.push(vote);
  }
  return next.length === log.length ? null : next.slice(-maxLoggedVotes);
};
