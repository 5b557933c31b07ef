/**
 * A CometBFT node's `/consensus_state` for four validators with a power of 10 each.
 * test/system/chains/cometbft-recorded.test.ts compares its shape with a real node's.
 */

export const recordedClient = { client: 'CometBFT', version: 'v0.38.26' } as const;

export const voterAddresses = [
  'AA11AA11AA11AA11AA11AA11AA11AA11AA11AA11',
  'BB22BB22BB22BB22BB22BB22BB22BB22BB22BB22',
] as const;

export interface RoundFixture {
  readonly height: number;
  readonly round?: number;
  readonly step: number;
  /** Addresses, upper-case hex. */
  readonly prevotes: readonly string[];
  readonly precommits?: readonly string[];
}

const formatVotes = (voters: readonly string[], at: string, type: string): string[] =>
  Array.from({ length: 4 }, (_, index) => {
    const address = voters[index];
    if (address === undefined) return 'nil-Vote';
    const shown = `Vote{${index}:${address.slice(0, 12)} ${at}/SIGNED_MSG_TYPE_${type.toUpperCase()}(${type})`;
    return `${shown} 000000000000 12E285C3ECE0 000000000000 @ 2026-01-18T17:45:13.588809356Z}`;
  });

const formatBitArray = (voters: readonly string[]): string =>
  `BA{4:${'x'.repeat(voters.length).padEnd(4, '_')}} ${voters.length * 10}/40 = ${(voters.length / 4).toFixed(2)}`;

export const consensusState = ({
  height,
  round = 0,
  step,
  prevotes,
  precommits = [],
}: RoundFixture): unknown => {
  const at = `${height}/${String(round).padStart(2, '0')}`;
  const votes = (number: number) => {
    const [before, after] = number === round ? [prevotes, precommits] : [[], []];
    return {
      round: number,
      prevotes: formatVotes(before, at, 'Prevote'),
      prevotes_bit_array: formatBitArray(before),
      precommits: formatVotes(after, at, 'Precommit'),
      precommits_bit_array: formatBitArray(after),
    };
  };
  return {
    jsonrpc: '2.0',
    id: -1,
    result: {
      round_state: {
        'height/round/step': `${height}/${round}/${step}`,
        start_time: '2026-01-18T17:45:12.583730651Z',
        proposal_block_hash: '',
        height_vote_set: Array.from({ length: round + 2 }, (_, number) => votes(number)),
        proposer: { address: voterAddresses[0], index: 3 },
      },
    },
  };
};
