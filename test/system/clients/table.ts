import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';
import type { ClientTest } from './client-tests.ts';

/** The table of docs/reference/clients.md. */

export const pageFile = join(root, 'docs', 'reference', 'clients.md');
const between = /(?<=<!-- clients -->\n)[\s\S]*?(?=<!-- \/clients -->)/;

export type Results = ReadonlyMap<ClientTest, string>;

const formatRowStart = ({ chain, client, version, real, recorded }: ClientTest): string =>
  `| ${[chain, client, version.replace(/^v/, ''), real, recorded].join(' | ')} | `;

export const formatTable = (results: Results): string =>
  [
    '| Chain | Client | Version | Tested with the real client | Also tested with its recorded responses | Last result |\n',
    '|---|---|---|---|---|---|\n',
    ...[...results].map(([clientTest, result]) => `${formatRowStart(clientTest)}${result} |\n`),
  ].join('');

/** The page's result for exactly this row. */
export const findResult = (page: string, clientTest: ClientTest): string | undefined =>
  page
    .split('\n')
    .find((line) => line.startsWith(formatRowStart(clientTest)))
    ?.slice(formatRowStart(clientTest).length, -2);

/**
 * The page with these results. A row that did not run keeps its result, unless the row has changed.
 */
export const updatePage = (page: string, all: readonly ClientTest[], results: Results): string => {
  if (!between.test(page)) throw new Error(`${pageFile} lacks the markers <!-- clients -->`);
  const rows = all.map(
    (clientTest) =>
      [clientTest, results.get(clientTest) ?? findResult(page, clientTest) ?? 'not run'] as const,
  );
  return page.replace(between, () => formatTable(new Map(rows)));
};
