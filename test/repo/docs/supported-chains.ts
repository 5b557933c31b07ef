import { hasPassed } from '../../support/life-cycle/results.ts';
import { rowNames, rows, type Row, type RowName } from '../../support/life-cycle/rows.ts';

/** The table of supported chains, from the rows of the life cycle and their recorded results. */

const chains: Readonly<Record<Row['chain'], { title: string; guide: string; client: string }>> = {
  cometbft: {
    title: 'Cosmos and other CometBFT chains',
    guide: 'cosmos.md',
    client: 'real CometBFT',
  },
  ethereum: { title: 'Ethereum', guide: 'ethereum.md', client: 'real Prysm' },
  solana: { title: 'Solana', guide: 'other-chains.md#solana', client: 'real agave' },
  near: { title: 'NEAR', guide: 'other-chains.md#near', client: 'a fake' },
  polkadot: { title: 'Polkadot', guide: 'other-chains.md#polkadot', client: 'a fake' },
  lightning: { title: 'Lightning', guide: 'other-chains.md#lightning', client: 'real lnd' },
};

const describeState = (name: RowName): string => {
  const { client } = chains[rows[name].chain];
  if (!hasPassed(name)) return `preview: only parts have passed, with ${client}`;
  return client.startsWith('real') ? `tested with ${client}` : `preview: passes with ${client}`;
};

/** One line for the set-ups of a chain that are in the same state. */
export const listSupportedChains = (docsFolder: string): string[][] =>
  Object.entries(chains).flatMap(([chain, { title, guide }]) => {
    const own = rowNames.filter((name) => rows[name].chain === chain);
    return [...Map.groupBy(own, describeState)].map(([state, names]) => [
      `[${title}](${docsFolder}guides/${guide})`,
      names.map((name) => rows[name].title).join(', '),
      state,
    ]);
  });
