import type { TestedClient } from '../../core/guard/client.ts';

/**
 * The releases in the table of docs/reference/clients.md, by chain kind. `baton doctor` warns about others.
 */
export const testedClients: Readonly<Record<string, readonly TestedClient[]>> = {
  cometbft: ['0.37.18', '0.38.26', '0.39.4', '0.40.1', '1.0.1'].map((version) => ({
    name: 'CometBFT',
    version,
  })),
  ethereum: [{ name: 'Prysm', version: '7.1.2' }],
  solana: [
    { name: 'agave', version: '4.2.2' },
    { name: 'agave', version: '4.4.0', standIn: true },
  ],
  near: [{ name: 'nearcore', version: '2.14.0', standIn: true }],
  polkadot: [{ name: 'polkadot', version: '1.25.1' }],
};
