import type { ClientTest } from './client-tests.ts';

/** The table that `npm run clients` prints. */

export type Results = ReadonlyMap<ClientTest, string>;

const formatRowStart = ({ chain, client, version, real, recorded }: ClientTest): string =>
  `| ${[chain, client, version.replace(/^v/, ''), real, recorded].join(' | ')} | `;

export const formatTable = (results: Results): string =>
  [
    '| Chain | Client | Version | Tested with the real client | Also tested with its recorded responses | Result |\n',
    '|---|---|---|---|---|---|\n',
    ...[...results].map(([clientTest, result]) => `${formatRowStart(clientTest)}${result} |\n`),
  ].join('');

export const formatName = ({ client, version }: ClientTest): string =>
  `${client} ${version.replace(/^v/, '')}`;
