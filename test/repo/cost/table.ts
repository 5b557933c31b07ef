import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { registry } from '../../../chains/registry.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import type { Resolved } from '../../../local/template/index.ts';
import { coefficients } from '../../../cli/commands/cost/coefficients.ts';
import { estimateMinute } from '../../../cli/commands/cost/minute.ts';
import {
  formatUsd,
  priceValidatorMetrics,
  describeRotation,
  resolveDefaultStack,
  priceQuorum,
  priceStack,
  sumUsd,
  priceValidator,
} from '../../../cli/commands/cost/model.ts';
import {
  billedRotations,
  minutesPerMonth,
  priceHybridNode,
  priceRelay,
  priceRotation,
} from '../../../cli/commands/cost/overhead.ts';
import { readPrices, type Line, type Prices } from '../../../cli/commands/cost/prices.ts';
import { countMinute } from './idle-minute.ts';
import { measureCoefficients } from './measure.ts';
import { buildSampleConfig, buildVariant } from './samples.ts';

/**
 * The cost tables of docs/reference/costs.md. `npm run cost` prints them, and `npm run cost -- --write`
 * updates the page and the coefficients of `baton cost`.
 */

const root = join(import.meta.dirname, '..', '..', '..');
const fleetSizes = [1, 10, 100, 1_000] as const;

/** A console page that stays open and is loaded once a minute. */
const priceConsolePage = (
  count: number,
  pageReads: number,
  resolved: Resolved,
  minute: { readonly pageOwnReads: number; readonly pageSeconds: number },
  { prices }: Prices,
): number => {
  const gbSeconds =
    (minute.pageSeconds * Number(resolved.resources['ConsoleFunction']?.Properties['MemorySize'])) /
    1_024;
  const reads = minute.pageOwnReads + count * pageReads;
  const usdPerLoad =
    gbSeconds * prices.lambdaGbSecond.usd +
    (prices.lambdaMillionRequests.usd +
      prices.traceMillion.usd +
      reads * prices.dynamodbReadMillion.usd) /
      1e6;
  return minutesPerMonth * usdPerLoad;
};

const formatRows = (lines: readonly Line[]): string[] => [
  ...lines.map(({ what, usd }) => `| ${what} | ${formatUsd(usd)} |`),
  `| **together** | **${formatUsd(sumUsd(lines))}** |`,
];

export const formatCostTables = async (rates = coefficients): Promise<string> => {
  const prices = readPrices();
  const resolved = resolveDefaultStack();
  const plain = buildSampleConfig('hub-1');
  const activeActiveSample = buildVariant('gate', { nodes: 3 });
  const monitored = toMonitored(buildSampleConfig('watched-1'));
  const measured = Number(resolved.parameters['ValidatorsMeasured']);
  const fleet = [
    plain,
    buildSampleConfig('hub-2'),
    buildSampleConfig('hub-3'),
    activeActiveSample,
    monitored,
  ];
  const minute = estimateMinute(fleet, rates);
  const options = { chains: registry, blockMs: undefined };
  const lines = (config: MonitoredConfig): Line[] => {
    const counted = minute.validators.get(config.id);
    return counted ? priceValidator(config, counted, prices, options) : [];
  };
  const stack = priceStack(resolved, minute, prices);
  const validator = lines(plain);
  const activeActive = lines(activeActiveSample);
  const metricsUsd = priceValidatorMetrics(minute, prices);
  const fleetUsd = (count: number, validatorLines: readonly Line[]): number =>
    sumUsd(stack) + count * sumUsd(validatorLines) + Math.min(count, measured) * metricsUsd;
  const formatFleetRow = (count: number): string =>
    `| ${count} | ${formatUsd(fleetUsd(count, validator))} | ${formatUsd(fleetUsd(count, validator) / count)} | ${formatUsd(fleetUsd(count, activeActive) / count)} |`;
  const watchMinute = estimateMinute([monitored], rates);
  const watchUsd = sumUsd([...priceStack(resolved, watchMinute, prices), ...lines(monitored)]);
  const formatStageRow = (what: string, usd: number): string => {
    const years = [0, 1, billedRotations].map((count) => count * priceRotation(resolved, prices));
    return `| ${what} | ${years.map((more) => formatUsd(usd + more)).join(' | ')} |`;
  };
  const relayUsd = priceRelay(resolveDefaultStack({ RelayEnabled: 'true' }), prices);
  const page = await countMinute(fleet);
  const pageReads = page.validators.get(plain.id)?.pageReads ?? 0;
  return [
    `Prices of ${prices.date}, ${prices.region}; default timing and parameters.`,
    '',
    '| one validator with its stack, a month | first year | second year | later |',
    '|---|---|---|---|',
    formatStageRow('Watch: no nodes', watchUsd),
    formatStageRow('Protect: two nodes', fleetUsd(1, validator)),
    '',
    `${describeRotation(resolved, prices)} The tables below are for the first year.`,
    '',
    '| the stack, a month | |',
    '|---|---|',
    ...formatRows(stack),
    '',
    '| each validator of two nodes in custody `release`, a month | |',
    '|---|---|',
    ...formatRows(validator),
    `| the first ${measured} also have ${minute.validatorMetrics} ${minute.validatorMetrics === 1 ? 'metric' : 'metrics'} of their own | ${formatUsd(metricsUsd)} |`,
    '',
    '| each validator of three nodes in custody `gate`, key in memory, blocks of 6 s, a month | |',
    '|---|---|',
    ...formatRows(activeActive),
    '',
    '| each validator without nodes, a month | |',
    '|---|---|',
    ...formatRows(lines(monitored)),
    '',
    '| options, a month | |',
    '|---|---|',
    `| \`RelayEnabled=true\`: the heartbeat every five minutes | ${formatUsd(relayUsd)} |`,
    `| each node outside EC2: Run Command for its daily fence test | ${formatUsd(priceHybridNode(prices))} |`,
    '',
    '| validators | all in `release`, a month | per validator | per validator, all in `gate` |',
    '|---|---|---|---|',
    ...fleetSizes.map(formatFleetRow),
    '',
    `A tool that needs a quorum of its own costs three t4g.small, ${formatUsd(priceQuorum(prices))} a month for any number of validators, and somebody to run it.`,
    '',
    '| validators | the console, open on one dashboard all month and refreshed each minute |',
    '|---|---|',
    ...fleetSizes
      .slice(0, 3)
      .map(
        (count) =>
          `| ${count} | ${formatUsd(priceConsolePage(count, pageReads, resolved, page, prices))} |`,
      ),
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
      readFileSync(file, 'utf8').replace(markers, `<!-- cost -->\n${table}\n<!-- /cost -->`),
    );
  }
}
