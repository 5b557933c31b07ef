import { join } from 'node:path';
import { root } from '../../../adapters/os/installation.ts';
import type { Meeting } from './meetings.ts';

/** The table of docs/clients.md. */

export const pageFile = join(root, 'docs', 'clients.md');
const between = /(?<=<!-- clients -->\n)[\s\S]*?(?=<!-- \/clients -->)/;

export type Results = ReadonlyMap<Meeting, string>;

const startOf = ({ chain, client, version, real, recorded }: Meeting): string =>
  `| ${[chain, client, version.replace(/^v/, ''), real, recorded].join(' | ')} | `;

export const tableOf = (results: Results): string =>
  [
    '| chain | client | version | met for real | met by a recording | result |\n',
    '|---|---|---|---|---|---|\n',
    ...[...results].map(([meeting, result]) => `${startOf(meeting)}${result} |\n`),
  ].join('');

/** What the page says of this very row. */
export const resultIn = (page: string, meeting: Meeting): string | undefined =>
  page
    .split('\n')
    .find((line) => line.startsWith(startOf(meeting)))
    ?.slice(startOf(meeting).length, -2);

/** The page with these results. A row that did not run keeps its result while nothing of it changes. */
export const pageWith = (page: string, all: readonly Meeting[], results: Results): string => {
  if (!between.test(page)) throw new Error(`${pageFile} lacks the markers <!-- clients -->`);
  const rows = all.map(
    (one) => [one, results.get(one) ?? resultIn(page, one) ?? 'not run'] as const,
  );
  return page.replace(between, () => tableOf(new Map(rows)));
};
