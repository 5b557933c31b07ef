import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { coefficients } from '../../../cli/commands/cost/coefficients.ts';
import type { Monitoring } from '../../../cli/commands/cost/monitoring.ts';
import { estimateMinute } from '../../../cli/commands/cost/minute.ts';
import { buildBill, priceQuorum, type Bill } from '../../../cli/commands/cost/model.ts';
import {
  describeRotation,
  itemizeFenceTests,
  itemizeRelay,
  minutesPerMonth,
  natGateways,
  toMonthlyMillions,
} from '../../../cli/commands/cost/overhead.ts';
import {
  formatUsd,
  readPrices,
  sumUsd,
  sumUsdWithFreeTiers,
  type Line,
} from '../../../cli/commands/cost/prices.ts';
import { getMemoryGb, resolveDefaultStack } from '../../../cli/commands/cost/resources.ts';
import { itemizeTraffic } from '../../../cli/commands/cost/validator-lines.ts';
import { countMinute } from './idle-minute.ts';
import { measureCoefficients } from './measure.ts';
import { buildSampleFleet, buildVariant } from './samples.ts';

/**
 * The cost tables of docs/reference/costs.md. `npm run cost` prints them, and `npm run cost -- --write`
 * updates the page and the coefficients of `baton cost`.
 */

const root = join(import.meta.dirname, '..', '..', '..');
const prices = readPrices();

const fleets: Readonly<Record<string, readonly MonitoredConfig[]>> = {
  '1 without nodes': [buildVariant('monitored')],
  '1 protected': buildSampleFleet(1),
  '10 on 10 chains': buildSampleFleet(10, 10),
  '40 on 40 chains': buildSampleFleet(40, 40),
  '100 on one chain': buildSampleFleet(100),
  '100 on 100 chains': buildSampleFleet(100, 100),
  '400 on 400 chains': buildSampleFleet(400, 400),
  '1,000 on one chain': buildSampleFleet(1_000),
};

const itemizeConsole = async (validators: number): Promise<Line> => {
  const page = await countMinute(buildSampleFleet(validators));
  const reads = [...page.validators.values()].reduce(
    (sum, { pageReads }) => sum + pageReads,
    page.pageOwnReads,
  );
  const memoryGb = getMemoryGb(resolveDefaultStack(), 'ConsoleFunction');
  return {
    what: `the console with ${validators} validators, open all month and refreshed each minute`,
    usage: {
      lambdaGbSecond: minutesPerMonth * page.pageSeconds * memoryGb,
      lambdaMillionRequests: toMonthlyMillions(1),
      traceMillion: toMonthlyMillions(1),
      dynamodbReadMillion: toMonthlyMillions(reads),
    },
  };
};

const formatSum = (lines: readonly Line[]): string => formatUsd(sumUsd(lines, prices));

const formatTable = (title: string, lines: readonly Line[]): string[] => [
  '',
  `| ${title} | A month |`,
  '|---|---|',
  ...lines.map((line) => `| ${line.what} | ${formatSum([line])} |`),
];

export const formatCostTables = async (rates = coefficients): Promise<string> => {
  const getBill = (fleet: readonly MonitoredConfig[], monitoring: Monitoring = 'essential'): Bill =>
    buildBill(fleet, { monitoring, minute: estimateMinute(fleet, rates) });
  const formatTotals = ({ lines }: Bill): string =>
    `${formatSum(lines)} | ${formatUsd(sumUsdWithFreeTiers(lines, prices))}`;
  const fleetRows = Object.entries(fleets).map(([name, fleet]) => {
    const bill = getBill(fleet);
    const { WatchShards, WatchMemoryMb } = bill.parameters;
    return `| ${name} | ${WatchShards} × ${WatchMemoryMb} MB | ${formatTotals(bill)} | ${formatTotals(getBill(fleet, 'full'))} |`;
  });
  const formatValidatorRow = (what: string, config: MonitoredConfig): string =>
    `| ${what} | ${formatSum(getBill([config]).validators.flatMap(({ lines }) => lines))} |`;
  const { stack, resolved } = getBill(buildSampleFleet(1));
  return [
    `Prices of ${prices.date} in ${prices.region}, for a month of the first year. Each validator has two public vantages, default timing and, except in the first row, two nodes.`,
    '',
    '| Validators | Watchers | `essential` | with free tiers | `full` | with free tiers |',
    '|---|---|---|---|---|---|',
    ...fleetRows,
    '',
    describeRotation(resolved, prices),
    `For comparison, three t4g.small instances for a quorum of your own cost ${formatUsd(priceQuorum(prices))}.`,
    ...formatTable('The smallest stack, with `essential`', stack),
    '',
    '| Each validator | A month |',
    '|---|---|',
    formatValidatorRow('without nodes', buildVariant('monitored')),
    formatValidatorRow('protected, with two nodes', buildVariant('release')),
    formatValidatorRow(
      'active-active, with three nodes and 6 s blocks',
      buildVariant('gate', { nodes: 3 }),
    ),
    ...formatTable('Options', [
      natGateways,
      itemizeRelay(resolveDefaultStack({ RelayEnabled: 'true' })),
      { ...itemizeFenceTests(1), what: 'the daily fence test of each node outside EC2' },
      ...buildSampleFleet(1).map((config) => itemizeTraffic(config, 2)),
      await itemizeConsole(10),
      await itemizeConsole(100),
    ]),
  ].join('\n');
};

const markers = /<!-- cost -->[\s\S]*<!-- \/cost -->/;

const writeCoefficients = async (rates: typeof coefficients): Promise<void> => {
  const filepath = join(root, 'cli', 'commands', 'cost', 'coefficients.ts');
  const source = [
    '// Generated by `npm run cost -- --write`, which counts the calls of the real functions.',
    `export const coefficients = ${JSON.stringify(rates)};`,
  ].join('\n');
  writeFileSync(filepath, await format(source, { ...(await resolveConfig(filepath)), filepath }));
};

if (import.meta.main) {
  const rates = await measureCoefficients();
  const table = await formatCostTables(rates);
  process.stdout.write(`${table}\n`);
  const file = join(root, 'docs', 'reference', 'costs.md');
  if (process.argv.includes('--write')) {
    await writeCoefficients(rates);
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(markers, () => `<!-- cost -->\n${table}\n<!-- /cost -->`),
    );
  }
}
