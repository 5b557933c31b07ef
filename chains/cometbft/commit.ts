import * as z from 'zod';
import { digits, rpcReply, timeMs } from './reply.ts';

/** The response to `/commit`. */

const signature = z.object({
  block_id_flag: z.union([z.literal(1), z.literal(2), z.literal(3)]),
  validator_address: z.string(),
});
export const header = z.object({
  height: digits,
  time: timeMs,
  evidence_hash: z.string().max(100).prefault(''),
});
const commit = rpcReply({
  signed_header: z.object({
    header,
    commit: z.object({ signatures: z.array(signature).max(10_000) }),
  }),
});

/**
 * The evidence hash of a block without evidence: SHA-256 of the empty string, or empty in older
 * versions.
 */
const noEvidence: readonly string[] = [
  '',
  'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855',
];
/** Votes for the block and for nil both count as signatures. */
const signedFlags: readonly number[] = [2, 3];

export const hasEvidence = ({ evidence_hash: hash }: z.infer<typeof header>): boolean =>
  !noEvidence.includes(hash.toUpperCase());

export interface Commit {
  readonly height: number;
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
  const { header: head, commit: body } = commit.parse(value).signed_header;
  if (head.height !== height) {
    throw new Error(`requested commit ${height}, but received ${head.height}`);
  }
  const signed = body.signatures.filter(({ block_id_flag: flag }) => signedFlags.includes(flag));
  return {
    height,
    timeMs: head.time,
    size: body.signatures.length,
    absent: body.signatures.length - signed.length,
    signers: new Set(signed.map((vote) => vote.validator_address)),
    evidence: hasEvidence(head),
  };
};

/**
 * More than a third of the validators are absent, by count and apart from any one of them. The
 * chain goes on, because those that signed hold two thirds of the stake.
 */
export const isWidelyMissed = ({ size, absent }: Commit): boolean =>
  absent > 2 && (absent - 1) * 3 > size - 1;
