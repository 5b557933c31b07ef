import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { areVotes, formats, type SolanaConsensus } from './saved-votes.ts';

/**
 * Saved votes on their way through the node's report. A vote history grows by 180 bytes with each
 * slot above its root, and names each block three times or more, so it compresses well.
 */

/** What a report holds (core/safety/report.ts). */
const reportBytes = 16_384;
/** No larger history would fit, and the guard must not spend its time on one. */
const largestPackedBytes = 1_000_000;

/** What fits stays as it is: an older guard reads only that, and else waits for the floor. */
export const packVotes = (votes: Buffer): Buffer =>
  votes.length <= reportBytes || votes.length > largestPackedBytes
    ? votes
    : brotliCompressSync(votes, { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } });

/** Null unless the holder of this identity signed them. */
export const unpackVotes = (
  handed: Buffer,
  identity: string,
  consensus: SolanaConsensus,
): Buffer | null => {
  if (areVotes(handed, identity, consensus)) return handed;
  try {
    const votes = brotliDecompressSync(handed, { maxOutputLength: formats[consensus].maxBytes });
    return areVotes(votes, identity, consensus) ? votes : null;
  } catch {
    return null;
  }
};
