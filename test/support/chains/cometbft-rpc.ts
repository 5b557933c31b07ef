/**
 * Results of a CometBFT node's RPC, reduced to the fields that Baton reads.
 * test/system/chains/cometbft-recorded.test.ts compares their shapes with a real node's.
 */

export const recordedClient = { client: 'CometBFT', version: 'v0.38.26' } as const;

const emptyHash = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855';

export const makeStatus = ({ head, power = '10' }: { head: number; power?: string }): object => ({
  node_info: { network: 'hub' },
  sync_info: { latest_block_height: String(head), catching_up: false },
  validator_info: { voting_power: power },
});

/** A null `signer` is an absent validator, for which the node omits the address. */
export const makeCommit = (options: {
  height: number;
  signer: string | null;
  evidence?: boolean;
}): object => ({
  signed_header: {
    header: {
      height: String(options.height),
      evidence_hash: options.evidence ? 'AB'.repeat(32) : emptyHash,
    },
    commit: {
      signatures: [
        { block_id_flag: options.signer ? 2 : 1, validator_address: options.signer ?? '' },
      ],
    },
  },
});

export const makeValidators = (addresses: readonly string[], power?: number): object => ({
  validators: addresses.map((address) => ({
    address,
    ...(power && { voting_power: String(power) }),
  })),
  total: String(addresses.length),
});

export const makeBlock = (evidence: object): object => ({
  block: { evidence: { evidence: [{ value: evidence }] } },
});
