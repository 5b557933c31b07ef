import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { registry } from '../../chains/registry.ts';
import {
  validatorConfig,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../core/config/config.ts';
import { toMonitored } from '../../core/config/monitored.ts';
import { loadTemplate, resolveTemplate, type Resolved } from '../../local/template/index.ts';
import { countMinute } from './idle-minute.ts';
import {
  formatUsd,
  priceValidatorMetrics,
  priceConsolePage,
  priceQuorum,
  priceStack,
  sumUsd,
  priceValidator,
} from './model.ts';
import { readPrices, type Line } from './prices.ts';
import { buildSampleConfig } from './samples.ts';

/**
 * The cost tables of docs/costs.md. `npm run cost` prints them, and `npm run cost -- --write`
 * updates the page.
 */

const root = join(import.meta.dirname, '..', '..');
const fleetSizes = [1, 10, 100, 1_000] as const;

export const resolveDefaultStack = (): Resolved =>
  resolveTemplate(loadTemplate(join(root, 'template.yaml')), {
    region: 'us-east-1',
    account: '123456789012',
    stack: 'baton',
  });

/** The sample validator as an active-active one with three nodes. */
const activeActiveConfig = (): ValidatorConfig => {
  const plain = buildSampleConfig('gate-1');
  const third = {
    ...plain.nodes[1],
    name: 'cedar',
    id: 'i-0c0c000000000003',
    principal: plain.nodes[1]?.principal.replaceAll('i-0b0b000000000002', 'i-0c0c000000000003'),
  };
  return validatorConfig.parse({ ...plain, custody: 'gate', nodes: [...plain.nodes, third] });
};

const formatRows = (lines: readonly Line[]): string[] => [
  ...lines.map(({ what, usd }) => `| ${what} | ${formatUsd(usd)} |`),
  `| **together** | **${formatUsd(sumUsd(lines))}** |`,
];

export const formatCostTables = async (): Promise<string> => {
  const prices = readPrices();
  const resolved = resolveDefaultStack();
  const plain = buildSampleConfig('hub-1');
  const activeActiveSample = activeActiveConfig();
  const monitored = toMonitored(buildSampleConfig('watched-1'));
  const measured = Number(resolved.parameters['ValidatorsMeasured']);
  const minute = await countMinute([
    plain,
    buildSampleConfig('hub-2'),
    buildSampleConfig('hub-3'),
    activeActiveSample,
    monitored,
  ]);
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
  const pageReads = minute.validators.get(plain.id)?.pageReads ?? 0;
  return [
    `Prices of ${prices.date}, ${prices.region}; default timing and parameters.`,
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
          `| ${count} | ${formatUsd(priceConsolePage(count, pageReads, resolved, minute, prices))} |`,
      ),
  ].join('\n');
};

const markers = /<!-- cost -->[\s\S]*<!-- \/cost -->/;

if (import.meta.main) {
  const table = await formatCostTables();
  process.stdout.write(`${table}\n`);
  const file = join(root, 'docs', 'costs.md');
  if (process.argv.includes('--write')) {
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(markers, `<!-- cost -->\n${table}\n<!-- /cost -->`),
    );
  }
}
