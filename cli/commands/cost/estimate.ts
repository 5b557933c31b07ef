import type { z } from 'zod';
import { isLoopback } from '../../../adapters/os/proxy.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { pluralize } from '../../../core/format.ts';
import type { CommandResult } from '../../io/output.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import { readValidatorsText } from '../../io/yaml.ts';
import { isPrivateHost } from '../../operations/stack/vantage-reach.ts';
import type { costJson } from './json.ts';
import type { Monitoring } from './monitoring.ts';
import { buildBill, priceQuorum, type Bill, type BillOptions } from './model.ts';
import { describeRotation } from './overhead.ts';
import {
  formatUsd,
  readPrices,
  sumUsd,
  sumUsdWithFreeTiers,
  type Line,
  type Prices,
} from './prices.ts';
import { findOldGuardLine } from './validator-lines.ts';

/** Estimates the monthly cost of some validators and of the stack that watches them. */

type Cost = z.output<typeof costJson>;

const roundUsd = (usd: number): number => Math.round(usd * 10_000) / 10_000;

const toJson = (bills: Record<Monitoring, Bill>, shown: Bill, prices: Prices): Cost => {
  const toCost = (lines: readonly Line[]): { lines: Cost['stack']; usd: number } => ({
    lines: lines.map((line) => ({ what: line.what, usd: roundUsd(sumUsd([line], prices)) })),
    usd: roundUsd(sumUsd(lines, prices)),
  });
  const toTotal = ({ lines }: Bill): Cost['totals'][Monitoring] => ({
    usd: roundUsd(sumUsd(lines, prices)),
    withFreeTiersUsd: roundUsd(sumUsdWithFreeTiers(lines, prices)),
  });
  const monitored = shown.validators
    .filter(({ config }) => !hasNodes(config))
    .map(({ config, lines }) => ({ validator: config.id, ...toCost(lines) }));
  const { usd } = toTotal(shown);
  return {
    prices: { date: prices.date, region: prices.region },
    parameters: shown.parameters,
    fitsOneStack: shown.fitsOneStack,
    totals: { essential: toTotal(bills.essential), full: toTotal(bills.full) },
    stack: toCost(shown.stack).lines,
    validators: shown.validators.flatMap(({ config, lines }) => {
      if (!hasNodes(config)) return [];
      const { id, custody, nodes } = config;
      return [{ validator: id, custody, nodes: nodes.length, ...toCost(lines) }];
    }),
    ...(monitored.length > 0 && { monitored }),
    usd,
    perValidatorUsd: roundUsd(usd / Math.max(1, shown.validators.length)),
    quorumUsd: roundUsd(priceQuorum(prices)),
  };
};

const describeCustody = (config: MonitoredConfig): string =>
  hasNodes(config)
    ? `custody ${config.custody}, ${pluralize(config.nodes.length, 'node')}`
    : 'no nodes';

const formatBill = (bill: Bill, cost: Cost, prices: Prices): string[] => {
  const formatPart = (name: string, note: string, lines: readonly Line[]): string[] => [
    `  ${name}: ${formatUsd(sumUsd(lines, prices))} (${note})`,
    ...lines.map((line) => `    ${formatUsd(sumUsd([line], prices)).padStart(8)}  ${line.what}`),
  ];
  const parameters = Object.entries(bill.parameters).map(([name, value]) => `${name}=${value}`);
  return [
    `Estimated cost of a month without failovers, at the list prices of ${prices.date} in ${prices.region}.`,
    ...formatPart('the stack', parameters.join(' '), bill.stack),
    ...bill.validators.flatMap(({ config, lines }) =>
      formatPart(config.id, describeCustody(config), lines),
    ),
    `Together ${formatUsd(cost.usd)}: ${formatUsd(cost.perValidatorUsd)} per validator, for ${pluralize(bill.validators.length, 'validator')}.`,
    ...bill.validators
      .flatMap(({ config }) => findOldGuardLine(config) ?? [])
      .map((line) => `Add ${formatUsd(sumUsd([line], prices))} while ${line.what}.`),
    ...(bill.fitsOneStack
      ? []
      : [
          'That is too low, because one stack cannot watch this fleet. Split the file, and estimate each part.',
        ]),
    '',
    '  MONITORING  LIST PRICE  WITH FREE TIERS',
    ...Object.entries(cost.totals).map(
      ([level, { usd, withFreeTiersUsd }]) =>
        `  ${level.padEnd(10)}  ${formatUsd(usd).padStart(10)}  ${formatUsd(withFreeTiersUsd).padStart(15)}`,
    ),
    '',
    'The free tiers are permanent, but everything in your AWS organization shares them.',
    describeRotation(bill.resolved, prices),
    `For comparison, a tool that runs its own quorum needs at least three t4g.small instances, which cost ${formatUsd(cost.quorumUsd)} for any number of validators.`,
  ];
};

export const estimateCost = (
  configs: readonly MonitoredConfig[],
  options: BillOptions,
): CommandResult<typeof costJson> => {
  const prices = readPrices();
  const bills = {
    essential: buildBill(configs, { ...options, monitoring: 'essential' }),
    full: buildBill(configs, { ...options, monitoring: 'full' }),
  };
  const shown = bills[options.monitoring];
  const json = toJson(bills, shown, prices);
  return { lines: formatBill(shown, json, prices), json };
};

/** Judges names by their form, because the command works offline. No VPC leads to a loopback. */
export const hasPrivateVantage = async (configs: readonly MonitoredConfig[]): Promise<boolean> => {
  const hosts = configs.flatMap(({ vantages }) => vantages.map(({ url }) => new URL(url).hostname));
  for (const host of new Set(hosts)) {
    if (!isLoopback(host) && (await isPrivateHost({ resolve: async () => [] }, host))) return true;
  }
  return false;
};

export const estimateFileCost = async (
  file: string,
  options: Pick<BillOptions, 'monitoring' | 'blockMs'>,
): Promise<CommandResult<typeof costJson>> => {
  const text = await readValidatorsText(file);
  const { validators, monitored = [] } = parseDraftText(text, file);
  const configs = [...validators, ...monitored];
  return estimateCost(configs, { ...options, hasPrivateVantage: await hasPrivateVantage(configs) });
};
