import * as z from 'zod';
import { isRecord } from '../../../core/config/chain-rules.ts';
import { digits, rpcReply, timeMs } from './reply.ts';

/** The response to `/commit`. */

const absentFlag = 1;
/**
 * Votes for the block and for nil both count as signatures. Berachain marks them with 4 to 7, because
 * one entry holds the aggregate signature of all.
 */
const signedFlags = [2, 3, 4, 5, 6, 7];

interface Vote {
  readonly block_id_flag: number;
  readonly validator_address: string;
}

const isVote = (value: unknown): value is Vote => {
  if (!isRecord(value)) return false;
  const { block_id_flag: flag, validator_address: address } = value;
  const isKnown = flag === absentFlag || signedFlags.includes(flag as number);
  return isKnown && typeof address === 'string';
};

/** Checked in place, because a schema would copy every vote of every block. */
const votes = z.custom<Vote[]>(
  (value) => Array.isArray(value) && value.length <= 10_000 && value.every(isVote),
  'expected a list of votes',
);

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
      signatures: votes,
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

/** One string, because a watcher keeps many commits, and a set would be an object for each vote. */
class Signers {
  readonly #list: string;

  constructor(addresses: readonly string[]) {
    this.#list = JSON.stringify(addresses);
  }

  has(address: string): boolean {
    return this.#list.includes(`,"${address}"`) || this.#list.startsWith(`["${address}"`);
  }
}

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
  readonly signers: Signers;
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
    signers: new Signers(signed.map((vote) => vote.validator_address)),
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
