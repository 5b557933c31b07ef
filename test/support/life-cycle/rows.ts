/** The set-ups that Baton offers. The rig, the simulator, CI and the manual's tables read this list. */

/** `stash`: each node has its own keys, and the chain chooses. `refused`: Baton only watches. */
export type Arrangement = 'standby' | 'one-node' | 'active-active' | 'stash' | 'refused';

export interface Row {
  readonly chain: 'cometbft' | 'ethereum' | 'solana' | 'near' | 'polkadot' | 'lightning';
  readonly title: string;
  readonly arrangement: Arrangement;
}

export const rows = {
  'cometbft-one-node': { chain: 'cometbft', title: 'one node', arrangement: 'one-node' },
  'cometbft-two-nodes': { chain: 'cometbft', title: 'two nodes', arrangement: 'standby' },
  'cometbft-active-active': {
    chain: 'cometbft',
    title: 'active-active',
    arrangement: 'active-active',
  },
  'ethereum-signer': { chain: 'ethereum', title: 'mode `signer`', arrangement: 'standby' },
  'ethereum-keymanager': { chain: 'ethereum', title: 'mode `keymanager`', arrangement: 'standby' },
  'eth-docker': { chain: 'ethereum', title: "eth-docker's layout", arrangement: 'standby' },
  'rocket-pool': {
    chain: 'ethereum',
    title: "Rocket Pool's layout (only watched)",
    arrangement: 'refused',
  },
  solana: { chain: 'solana', title: 'agave with a tower', arrangement: 'standby' },
  'near-producer': { chain: 'near', title: 'a producer', arrangement: 'standby' },
  'near-endorser': { chain: 'near', title: 'a pool that only endorses', arrangement: 'standby' },
  'polkadot-insert-key': { chain: 'polkadot', title: 'mode `insert-key`', arrangement: 'standby' },
  'polkadot-distinct-keys': {
    chain: 'polkadot',
    title: 'mode `distinct-keys`',
    arrangement: 'stash',
  },
  lightning: { chain: 'lightning', title: 'lnd on etcd', arrangement: 'standby' },
} as const satisfies Record<string, Row>;

export type RowName = keyof typeof rows;
export const rowNames = Object.keys(rows) as RowName[];

/** The client that a chain's rows must run on the rig. Null stands for a fake. */
export const realClients: Readonly<Record<Row['chain'], string | null>> = {
  cometbft: 'CometBFT',
  ethereum: 'Prysm',
  solana: 'agave',
  near: null,
  polkadot: 'polkadot',
  lightning: 'lnd',
};
