import type { PartRecord } from '../../../.ci/record.ts';
import type { ClientTest } from './client-tests.ts';

/** The table of docs/reference/clients.md. */

export type Results = ReadonlyMap<ClientTest, string>;

const formatRowStart = ({ chain, client, version, real, recorded }: ClientTest): string =>
  `| ${[chain, client, version.replace(/^v/, ''), real, recorded].join(' | ')} | `;

export const formatTable = (results: Results): string =>
  [
    '| Chain | Client | Version | Tested with the real client | Also tested with its recorded responses | Last result |\n',
    '|---|---|---|---|---|---|\n',
    ...[...results].map(([clientTest, result]) => `${formatRowStart(clientTest)}${result} |\n`),
  ].join('');

export const formatName = ({ client, version }: ClientTest): string =>
  `${client} ${version.replace(/^v/, '')}`;

/** @param entry of the part `versions`, which names each real client that has passed. */
export const describeResult = (clientTest: ClientTest, entry: PartRecord | undefined): string => {
  if (!entry) return 'no recorded run';
  const isPassed = clientTest.standIn
    ? entry.result === 'passed'
    : entry.clients.includes(formatName(clientTest));
  return `${isPassed ? 'passed' : 'no pass'} at \`${entry.commit}\``;
};
