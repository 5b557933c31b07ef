import type { PartRecord } from '../../../.ci/record.ts';
import {
  realClients,
  rowNames,
  rows,
  type Row,
  type RowName,
} from '../../support/life-cycle/rows.ts';

/** The table of supported chains, from the rows of the life cycle and their recorded results. */

const chains: Readonly<Record<Row['chain'], { title: string; guide: string }>> = {
  cometbft: {
    title: 'Cosmos and other CometBFT chains',
    guide: 'cosmos.md',
  },
  ethereum: { title: 'Ethereum', guide: 'ethereum.md' },
  solana: { title: 'Solana', guide: 'other-chains.md#solana' },
  near: { title: 'NEAR', guide: 'other-chains.md#near' },
  polkadot: { title: 'Polkadot', guide: 'other-chains.md#polkadot' },
  lightning: { title: 'Lightning', guide: 'other-chains.md#lightning' },
};

const describeState = (name: RowName, entry: PartRecord | undefined): string => {
  const expected = realClients[rows[name].chain];
  const client = expected === null ? 'a fake' : `real ${expected}`;
  if (!entry) return `${expected === null ? 'preview: ' : ''}no recorded run with ${client}`;
  const commit = `at \`${entry.commit}\``;
  if (entry.result !== 'passed') return `failed with ${client} ${commit}`;
  const real = entry.clients.find((named) => named.startsWith(`${expected} `));
  return real ? `tested with real ${real} ${commit}` : `preview: passed with a fake ${commit}`;
};

/** One line for the set-ups of a chain that are in the same state. */
export const listSupportedChains = (
  docsFolder: string,
  record: ReadonlyMap<string, PartRecord>,
): string[][] =>
  Object.entries(chains).flatMap(([chain, { title, guide }]) => {
    const own = rowNames.filter((name) => rows[name].chain === chain);
    const byState = Map.groupBy(own, (name) => describeState(name, record.get(`life-${name}`)));
    return [...byState].map(([state, names]) => [
      `[${title}](${docsFolder}guides/${guide})`,
      names.map((name) => rows[name].title).join(', '),
      state,
    ]);
  });
