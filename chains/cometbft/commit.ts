import * as z from 'zod';
import { digits, rpcReply } from './reply.ts';

/** The response to `/commit`. */

const signature = z.object({
  block_id_flag: z.union([z.literal(1), z.literal(2), z.literal(3)]),
  validator_address: z.string(),
});
const commit = rpcReply({
  signed_header: z.object({
    header: z.object({ height: digits, evidence_hash: z.string().max(100).prefault('') }),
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

export interface Commit {
  /** The addresses that signed it. */
  readonly signers: ReadonlySet<string>;
  readonly evidence: boolean;
}

/** @throws unless the value is a commit of this height. */
export const parseCommit = (value: unknown, height: number): Commit => {
  const { header, commit: body } = commit.parse(value).signed_header;
  if (header.height !== height) {
    throw new Error(`asked for commit ${height}, got ${header.height}`);
  }
  const signed = body.signatures.filter(({ block_id_flag: flag }) => signedFlags.includes(flag));
  return {
    signers: new Set(signed.map((vote) => vote.validator_address)),
    evidence: !noEvidence.includes(header.evidence_hash.toUpperCase()),
  };
};
