import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { registry } from '../../../chains/registry.ts';
import {
  validatorConfig,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import { loadTemplate, resolveTemplate, type Resolved } from '../../../local/template/index.ts';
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
import { billedRotations, priceHybridNode, priceRelay, priceRotation } from './overhead.ts';
import { readPrices, type Line, type Prices } from './prices.ts';
import { buildSampleConfig } from './samples.ts';

/**
 * The cost tables of docs/reference/costs.md. `npm run cost` prints them, and `npm run cost -- --write`
 * updates the page.
 */

const root = join(import.meta.dirname, '..', '..', '..');
const fleetSizes = [1, 10, 100, 1_000] as const;

export const resolveDefaultStack = (parameters: Record<string, string> = {}): Resolved =>
  resolveTemplate(loadTemplate(join(root, 'template.yaml')), {
    region: 'us-east-1',
    account: '123456789012',
    stack: 'baton',
    parameters,
  });

export const describeRotation = (resolved: Resolved, prices: Prices): string => {
  const usd = priceRotation(resolved, prices);
  return `Key rotation adds ${formatUsd(usd)} a month in the second year, and ${formatUsd(billedRotations * usd)} from the third.`;
};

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
  const watchMinute = await countMinute([monitored]);
  const watchUsd = sumUsd([...priceStack(resolved, watchMinute, prices), ...lines(monitored)]);
  const formatStageRow = (what: string, usd: number): string => {
    const years = [0, 1, billedRotations].map((count) => count * priceRotation(resolved, prices));
    return `| ${what} | ${years.map((more) => formatUsd(usd + more)).join(' | ')} |`;
  };
  const relayUsd = priceRelay(resolveDefaultStack({ RelayEnabled: 'true' }), prices);
  const pageReads = minute.validators.get(plain.id)?.pageReads ?? 0;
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
          `| ${count} | ${formatUsd(priceConsolePage(count, pageReads, resolved, minute, prices))} |`,
      ),
  ].join('\n');
};

const markers = /<!-- cost -->[\s\S]*<!-- \/cost -->/;

if (import.meta.main) {
  const table = await formatCostTables();
  process.stdout.write(`${table}\n`);
  const file = join(root, 'docs', 'reference', 'costs.md');
  if (process.argv.includes('--write')) {
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(markers, `<!-- cost -->\n${table}\n<!-- /cost -->`),
    );
  }
}
