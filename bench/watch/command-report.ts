import type { CommandCase, CommandRow } from './command.ts';

/** The cases, limits and table of the benchmark of `baton watch`. */

const commandLimits = {
  firstTableMs: 3_000,
  coreShare: 0.1,
  peakRssMb: 200,
  requestsPerBlock: 1.5,
  /** The requests for 100 validators of a chain, divided by those for one. */
  requestRatio: 1.2,
};

const tenChains = [1_000, 6_000].flatMap((blockMs) => Array<number>(5).fill(blockMs));

/** Whole minutes and at least 20 blocks, so that each case has the same share of duty health queries. */
export const listCommandCases = (quick: boolean): CommandCase[] => {
  const single = (quick ? [6_000] : [1_000, 6_000]).flatMap((blockMs) =>
    [1, 100].map((perChain) => ({
      blockMs: [blockMs],
      perChain,
      seconds: Math.max(60, (20 * blockMs) / 1_000),
    })),
  );
  return [...single, { blockMs: tenChains, perChain: 100, seconds: quick ? 60 : 300 }];
};

const countValidators = ({ blockMs, perChain }: CommandCase): number => blockMs.length * perChain;

/** Null if the run has no case with one validator on the same chains. */
const getRequestRatio = (row: CommandRow, rows: readonly CommandRow[]): number | null => {
  const single = rows.find(
    ({ perChain, blockMs }) => perChain === 1 && blockMs.join() === row.blockMs.join(),
  );
  return single ? row.requestsPerBlock / single.requestsPerBlock : null;
};

export const listExceededLimits = (rows: readonly CommandRow[]): string[] =>
  rows.flatMap((row) => {
    const figures = { ...row, requestRatio: getRequestRatio(row, rows) ?? 0 };
    const count = countValidators(row);
    const exceeded = (Object.keys(commandLimits) as (keyof typeof commandLimits)[])
      .filter((name) => !(figures[name] <= commandLimits[name]))
      .map((name) => `${name} is ${figures[name].toFixed(2)}, above ${commandLimits[name]}`);
    const unhealthy = row.healthy === count ? [] : [`only ${row.healthy} are healthy`];
    return [...exceeded, ...unhealthy].map((message) => `${count} validators: ${message}`);
  });

export const formatCommandTable = (rows: readonly CommandRow[]): string =>
  [
    '| validators | chains | block time, s | first table, s | share of a core | peak memory | requests per block and vantage | of one validator’s |',
    '|---|---|---|---|---|---|---|---|',
    ...rows.map((row) => {
      const ratio = getRequestRatio(row, rows);
      const cells = [
        countValidators(row).toLocaleString('en-US'),
        row.blockMs.length,
        [...new Set(row.blockMs)].map((length) => length / 1_000).join(' and '),
        (row.firstTableMs / 1_000).toFixed(1),
        `${(row.coreShare * 100).toFixed(1)} %`,
        `${Math.round(row.peakRssMb)} MB`,
        row.requestsPerBlock.toFixed(2),
        ratio === null ? '–' : `${ratio.toFixed(2)} ×`,
      ];
      return `| ${cells.join(' | ')} |`;
    }),
  ].join('\n');

export const formatCommandSection = (rows: readonly CommandRow[], caption: string): string =>
  [
    '## baton watch',
    'The built command runs at a terminal, keeps its state file, and is scraped every 15 s. Each simulated Cosmos SDK chain has 180 validators and two vantages on loopback, without TLS.',
    '*First table* is the time from the start of the process to the first verdict on the screen. The other figures cover one or two minutes after a warm-up, and five minutes for the last row; peak memory covers the whole run.',
    'Requests are counted at the busier vantage, and include duty health. Reading every commit takes at least 1. The rows with one chain leave out the refresh of its parameters, about 10 requests every ten minutes.',
    '',
    formatCommandTable(rows),
    '',
    `*${caption}*`,
  ].join('\n');
