import * as z from 'zod';
import { digits, rpcReply, timeMs } from './reply.ts';

/** The response to `/commit`. */

const absentFlag = 1;
/**
 * Votes for the block and for nil both count as signatures. Berachain marks them with 4 to 7, because
 * one entry holds the aggregate signature of all.
 */
const signedFlags = [2, 3, 4, 5, 6, 7];

const signature = z.object({
  block_id_flag: z.literal([absentFlag, ...signedFlags]),
  validator_address: z.string(),
});
export const header = z.object({
  height: digits,
  time: timeMs,
  evidence_hash: z.string().max(100).prefault(''),
});
const commit = rpcReply({
  signed_header: z.object({
    header: header.extend({
      chain_id: z.string().catch(''),
      proposer_address: z.string().catch(''),
    }),
    commit: z.object({
      round: z.int().min(0).catch(0),
      signatures: z.array(signature).max(10_000),
    }),
  }),
  canonical: z.boolean().optional().catch(undefined),
});

/**
 * The evidence hash of a block without evidence: SHA-256 of the empty string, or empty in older
 * versions.
 */
const noEvidence: readonly string[] = [
  '',
  'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855',
];

export const hasEvidence = ({ evidence_hash: hash }: z.infer<typeof header>): boolean =>
  !noEvidence.includes(hash.toUpperCase());

export interface Commit {
  readonly chainId: string;
  readonly height: number;
  /** False until the next block: it then holds only the votes that this node has seen. */
  readonly isCanonical: boolean | undefined;
  readonly round: number;
  readonly proposer: string;
  readonly timeMs: number | null;
  /** The size of the validator set. */
  readonly size: number;
  /** How many members did not sign. The commit does not name them. */
  readonly absent: number;
  /** The addresses that signed it. */
  readonly signers: ReadonlySet<string>;
  readonly evidence: boolean;
}

/** @throws unless the value is a commit of this height. */
export const parseCommit = (value: unknown, height: number): Commit => {
  const { signed_header: signedHeader, canonical } = commit.parse(value);
  const { header: head, commit: body } = signedHeader;
  if (head.height !== height) {
    throw new Error(`requested commit ${height}, but received ${head.height}`);
  }
  const signed = body.signatures.filter(({ block_id_flag: flag }) => flag !== absentFlag);
  return {
    chainId: head.chain_id,
    height,
    isCanonical: canonical,
    round: body.round,
    proposer: head.proposer_address,
    timeMs: head.time,
    size: body.signatures.length,
    absent: body.signatures.length - signed.length,
    signers: new Set(signed.map((vote) => vote.validator_address)),
    evidence: hasEvidence(head),
  };
};

/** A commit without an absentee was owed by nobody else. */
export const lacksVote = ({ signers, absent, isCanonical }: Commit, address: string): boolean =>
  absent > 0 && isCanonical !== false && !signers.has(address);

/**
 * More than a third of the validators are absent, by count and apart from any one of them. The
 * chain goes on, because those that signed hold two thirds of the stake.
 */
export const isWidelyMissed = ({ size, absent }: Commit): boolean =>
  absent > 2 && (absent - 1) * 3 > size - 1;
