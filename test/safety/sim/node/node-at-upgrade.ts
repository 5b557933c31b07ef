import { consensusState } from '../../../support/chains/cometbft-round.ts';
import { makeStatus } from '../../../support/chains/cometbft-rpc.ts';

/** A node that has not passed an upgrade height. */
export interface NodeAtUpgrade {
  readonly height: number;
  /**
   * `refused`: it runs the old binary, and looks synced. `migrating`: it is connected to its signer,
   * but serves no RPC.
   */
  readonly stage: 'refused' | 'migrating';
}

export const respondAtUpgrade = ({ height, stage }: NodeAtUpgrade, path: string): unknown => {
  if (stage === 'migrating') throw new Error('the node refuses the connection');
  return path === '/consensus_state'
    ? consensusState({ height, step: 8, prevotes: [] })
    : { result: makeStatus({ head: height }) };
};
