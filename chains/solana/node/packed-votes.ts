import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { SolanaConsensus } from '../protocol/node-rpc.ts';
import { isValidVotesFile, formats } from './saved-votes.ts';

/**
 * Compresses saved votes for the node's report. A vote history grows by 180 bytes per slot above
 * its root, and repeats each block id at least three times, so it compresses well.
 */

/** The limit in core/safety/report.ts. */
const maxReportBytes = 16_384;
/** A larger history would not fit even compressed, so the guard does not spend time on it. */
const maxCompressibleBytes = 1_000_000;

/**
 * Votes that fit are left uncompressed. An older guard reads only that form, and otherwise waits
 * for the starting watermark.
 */
export const packVotes = (votes: Buffer): Buffer =>
  votes.length <= maxReportBytes || votes.length > maxCompressibleBytes
    ? votes
    : brotliCompressSync(votes, { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } });

/** Returns null unless this identity signed the votes. */
export const unpackVotes = (
  packed: Buffer,
  identity: string,
  consensus: SolanaConsensus,
): Buffer | null => {
  if (isValidVotesFile(packed, identity, consensus)) return packed;
  try {
    const votes = brotliDecompressSync(packed, { maxOutputLength: formats[consensus].maxBytes });
    return isValidVotesFile(votes, identity, consensus) ? votes : null;
  } catch {
    return null;
  }
};
