import * as z from 'zod';
import { digits, replyOf } from './reply.ts';

/** The answer to `/commit`. */

const signature = z.object({
  block_id_flag: z.union([z.literal(1), z.literal(2), z.literal(3)]),
  validator_address: z.string(),
});
const commit = replyOf({
  signed_header: z.object({
    header: z.object({ height: digits, evidence_hash: z.string().max(100).prefault('') }),
    commit: z.object({ signatures: z.array(signature).max(10_000) }),
  }),
});

/**
 * SHA-256 of nothing is what the header of a block without evidence says; older versions say
 * nothing.
 */
const noEvidence: readonly string[] = [
  '',
  'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855',
];
/** A vote for the block or for nil: both are signatures. */
const signedFlags: readonly number[] = [2, 3];

export interface Commit {
  /** Addresses whose signature it holds. */
  readonly signers: ReadonlySet<string>;
  readonly evidence: boolean;
}

/** @throws when it is no commit of this height. */
export const commitIn = (value: unknown, height: number): Commit => {
  const { header, commit: found } = commit.parse(value).signed_header;
  if (header.height !== height) {
    throw new Error(`asked for commit ${height}, got ${header.height}`);
  }
  const signed = found.signatures.filter(({ block_id_flag: flag }) => signedFlags.includes(flag));
  return {
    signers: new Set(signed.map((one) => one.validator_address)),
    evidence: !noEvidence.includes(header.evidence_hash.toUpperCase()),
  };
};
