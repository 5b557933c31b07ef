import { registry } from '../../../chains/registry.ts';
import type { CommandResult } from '../../io/output.ts';
import { readValidatorsText } from '../../io/yaml.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { estimateMinute } from './minute.ts';
import {
  describeRotation,
  formatUsd,
  priceValidatorMetrics,
  priceQuorum,
  priceStack,
  resolveDefaultStack,
  sumUsd,
  priceValidator,
} from './model.ts';
import { readPrices, type Line } from './prices.ts';
import { parseDraftText } from '../../io/validators-text.ts';
import { pluralize } from '../../../core/format.ts';
import type { costJson } from './json.ts';

/** Estimates the monthly cost of some validators and of the stack that watches them. */

const formatLine = ({ what, usd }: Line): string => `    ${formatUsd(usd).padStart(8)}  ${what}`;
const roundUsd = (usd: number): number => Math.round(usd * 10_000) / 10_000;
const toJsonLines = (lines: readonly Line[]) =>
  lines.map(({ what, usd }) => ({ what, usd: roundUsd(usd) }));

const toJsonCost = (lines: readonly Line[]) => ({
  lines: toJsonLines(lines),
  usd: roundUsd(sumUsd(lines)),
});

const describeCustody = (config: MonitoredConfig): string =>
  hasNodes(config)
    ? `custody ${config.custody}, ${pluralize(config.nodes.length, 'node')}`
    : 'no nodes';

/**
 * @param blockMs the block or slot time of active-active validators, which query the arbiter for
 * each signature. Defaults to each chain's mainnet value.
 */
export const estimateCost = (
  configs: readonly MonitoredConfig[],
  blockMs: number | undefined,
  minute = estimateMinute(configs),
): CommandResult<typeof costJson> => {
  const prices = readPrices();
  const resolved = resolveDefaultStack();
  const stack = priceStack(resolved, minute, prices);
  const measured = Math.min(
    configs.filter(hasNodes).length,
    Number(resolved.parameters['ValidatorsMeasured']),
  );
  const metricsLine = {
    what: `per-validator metrics for ${pluralize(measured, 'validator')}`,
    usd: measured * priceValidatorMetrics(minute, prices),
  };
  const perValidator = configs.flatMap((config) => {
    const counted = minute.validators.get(config.id);
    return counted
      ? [{ config, lines: priceValidator(config, counted, prices, { chains: registry, blockMs }) }]
      : [];
  });
  const sum = sumUsd([...stack, metricsLine, ...perValidator.flatMap(({ lines }) => lines)]);
  const monitored = perValidator
    .filter(({ config }) => !hasNodes(config))
    .map(({ config, lines }) => ({ validator: config.id, ...toJsonCost(lines) }));
  const quorum = priceQuorum(prices);
  return {
    lines: [
      `Estimated cost of a month without failovers, at the prices of ${prices.date} in ${prices.region}, without free tiers. API calls are extrapolated from one simulated minute.`,
      `  the stack: ${formatUsd(sumUsd([...stack, metricsLine]))}`,
      ...[...stack, metricsLine].map(formatLine),
      ...perValidator.flatMap(({ config, lines }) => [
        `  ${config.id}: ${formatUsd(sumUsd(lines))} (${describeCustody(config)})`,
        ...lines.map(formatLine),
      ]),
      describeRotation(resolved, prices),
      `Together ${formatUsd(sum)}: ${formatUsd(sum / Math.max(1, configs.length))} per validator, for ${pluralize(configs.length, 'validator')}.`,
      `For comparison, a tool that runs its own quorum needs at least three t4g.small instances, which cost ${formatUsd(quorum)} for any number of validators.`,
    ],
    json: {
      prices: { date: prices.date, region: prices.region },
      stack: toJsonLines([...stack, metricsLine]),
      validators: perValidator.flatMap(({ config, lines }) =>
        hasNodes(config)
          ? [
              {
                validator: config.id,
                custody: config.custody,
                nodes: config.nodes.length,
                ...toJsonCost(lines),
              },
            ]
          : [],
      ),
      ...(monitored.length > 0 && { monitored }),
      usd: roundUsd(sum),
      perValidatorUsd: roundUsd(sum / Math.max(1, configs.length)),
      quorumUsd: roundUsd(quorum),
    },
  };
};

export const estimateFileCost = async (
  file: string,
  blockMs: number | undefined,
): Promise<CommandResult<typeof costJson>> => {
  const text = await readValidatorsText(file);
  const { validators, monitored = [] } = parseDraftText(text, file);
  return estimateCost([...validators, ...monitored], blockMs);
};
