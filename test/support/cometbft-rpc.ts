/**
 * Results of a CometBFT node's RPC, cut to what Baton reads.
 * test/system/chains/cometbft-recorded.test.ts holds them to the real node's shapes.
 */

export const standsFor = { client: 'CometBFT', version: 'v0.38.26' } as const;

const hashOfNothing = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855';

export const statusOf = ({ head, power = '10' }: { head: number; power?: string }): object => ({
  node_info: { network: 'hub' },
  sync_info: { latest_block_height: String(head), catching_up: false },
  validator_info: { voting_power: power },
});

/** @param of.signer null for a validator that is absent: the node then writes no address. */
export const commitOf = (of: {
  height: number;
  signer: string | null;
  evidence?: boolean;
}): object => ({
  signed_header: {
    header: {
      height: String(of.height),
      evidence_hash: of.evidence ? 'AB'.repeat(32) : hashOfNothing,
    },
    commit: {
      signatures: [{ block_id_flag: of.signer ? 2 : 1, validator_address: of.signer ?? '' }],
    },
  },
});

export const validatorsOf = (addresses: readonly string[]): object => ({
  validators: addresses.map((address) => ({ address })),
  total: String(addresses.length),
});

export const blockOf = (evidence: object): object => ({
  block: { evidence: { evidence: [{ value: evidence }] } },
});
