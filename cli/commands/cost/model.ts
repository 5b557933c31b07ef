import { join } from 'node:path';
import { getChainRules, type ChainTable } from '../../../core/config/chain-rules.ts';
import {
  hasNodes,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { loadTemplate, resolveTemplate, type Resolved } from '../../../local/template/index.ts';
import type { Minute, ValidatorMinute } from './minute.ts';
import {
  billedRotations,
  countSchedules,
  listResources,
  minutesPerMonth,
  priceNodeOverhead,
  priceRotation,
  priceStackOverhead,
} from './overhead.ts';
import type { Prices, Line } from './prices.ts';
import { priceWarmUp } from './warm.ts';
import { pluralize } from '../../../core/format.ts';

/**
 * The monthly cost of an idle Baton, from the calls of one minute, the resources of template.yaml,
 * and prices.json.
 */

const hoursPerMonth = 730;

/** An alarm on metric math is charged for each metric that it uses. */
const countAlarmMetrics = (alarm: Readonly<Record<string, unknown>>): number => {
  const { Metrics: metrics } = alarm as { Metrics?: readonly { MetricStat?: unknown }[] };
  return metrics ? metrics.filter(({ MetricStat }) => MetricStat !== undefined).length : 1;
};

export const sumUsd = (lines: readonly Line[]): number =>
  lines.reduce((sum, { usd }) => sum + usd, 0);

export const priceStack = (resolved: Resolved, minute: Minute, priceList: Prices): Line[] => {
  const { prices } = priceList;
  const memoryGb = (logicalId: string): number =>
    Number(resolved.resources[logicalId]?.Properties['MemorySize']) / 1_024;
  const perMonth = (perMinute: number): number => perMinute * minutesPerMonth;
  const gbSeconds =
    60 * memoryGb('WatchFunction') + minute.surveySeconds * memoryGb('SurveyFunction');
  const alarms = listResources(resolved, 'AWS::CloudWatch::Alarm').reduce(
    (sum, alarm) => sum + countAlarmMetrics(alarm),
    0,
  );
  const invocations = countSchedules(resolved, 'rate(1 minute)');
  return [
    {
      what: 'Lambda: the watch runs all the time, the survey once a minute',
      usd: perMonth(gbSeconds) * prices.lambdaGbSecond.usd,
    },
    { what: `${minute.stackMetrics} metrics`, usd: minute.stackMetrics * prices.metricMonth.usd },
    {
      what: `${alarms} alarmed metrics, ${listResources(resolved, 'AWS::CloudWatch::CompositeAlarm').length} composite alarms`,
      usd:
        alarms * prices.alarmMonth.usd +
        listResources(resolved, 'AWS::CloudWatch::CompositeAlarm').length *
          prices.compositeAlarmMonth.usd,
    },
    {
      what: 'the dashboard',
      usd: listResources(resolved, 'AWS::CloudWatch::Dashboard').length * prices.dashboardMonth.usd,
    },
    {
      what: `${listResources(resolved, 'AWS::KMS::Key').length} keys`,
      usd: listResources(resolved, 'AWS::KMS::Key').length * prices.kmsKeyMonth.usd,
    },
    {
      what: 'schedule, requests, traces, the watch’s own items',
      usd:
        (perMonth(invocations) / 1e6) *
          (prices.schedulerMillion.usd +
            prices.lambdaMillionRequests.usd +
            prices.traceMillion.usd) +
        (perMonth(minute.stackReads) / 1e6) * prices.dynamodbReadMillion.usd +
        (perMonth(minute.stackWrites) / 1e6) * prices.dynamodbWriteMillion.usd,
    },
    priceWarmUp(resolved, priceList),
    ...priceStackOverhead(resolved, minute, priceList),
  ];
};

/**
 * For each signature of an active-active validator, one member writes the claim, and each of the
 * others reads it.
 */
const priceArbiter = (
  config: ValidatorConfig,
  { prices }: Prices,
  options: { readonly chains: ChainTable; readonly blockMs: number | undefined },
): Line[] => {
  const perHour =
    config.custody === 'gate'
      ? getChainRules(config, options.chains).signaturesPerHour?.(config.chain, options.blockMs)
      : undefined;
  if (perHour === undefined) return [];
  const millions = (perHour * hoursPerMonth) / 1e6;
  const readers = config.nodes.length - 1;
  return [
    {
      what: 'the arbiter: a write by one signer for each signature',
      usd: millions * prices.dynamodbWriteMillion.usd,
    },
    {
      what: `the arbiter: a read by ${pluralize(readers, 'other member')} for each signature`,
      usd: millions * readers * prices.dynamodbReadMillion.usd,
    },
    // Only the member that wins the claim has KMS sign the vote, but each member has its own
    // precommit extension signed.
    ...(config.kmsKey === undefined
      ? []
      : [
          {
            what: 'KMS: a vote twice a block by one member, its extension by each',
            usd: millions * (1 + config.nodes.length / 2) * prices.kmsSignMillion.usd,
          },
          { what: 'KMS: the key that signs', usd: prices.kmsKeyMonth.usd },
        ]),
  ];
};

export const priceValidator = (
  config: MonitoredConfig,
  { guards, watchReads, healthWrites }: ValidatorMinute,
  prices: Prices,
  options: { readonly chains: ChainTable; readonly blockMs: number | undefined },
): Line[] => {
  const usd = (perMinute: number, price: number): number =>
    ((perMinute * minutesPerMonth) / 1e6) * price;
  const { dynamodbReadMillion: read, dynamodbWriteMillion: write } = prices.prices;
  const health = { what: 'the watch saves duty health', usd: usd(healthWrites, write.usd) };
  if (!hasNodes(config)) {
    return [{ what: 'watch and survey read', usd: usd(watchReads, read.usd) }, health];
  }
  return [
    {
      what:
        config.custody === 'gate'
          ? 'the guards read their membership'
          : 'the guards read the lease',
      usd: usd(guards.reads, read.usd),
    },
    { what: 'the guards report', usd: usd(guards.writes, write.usd) },
    { what: 'watch, survey and Rejoin read', usd: usd(watchReads, read.usd) },
    health,
    ...priceNodeOverhead(config, prices),
    ...priceArbiter(config, prices, options),
  ];
};

/** The per-validator metrics, which only the first validators of the fleet have. */
export const priceValidatorMetrics = (minute: Minute, { prices }: Prices): number =>
  minute.validatorMetrics * prices.metricMonth.usd;

const quorumMachines = 3;
const diskGb = 8;

/**
 * The minimum for running your own quorum (etcd, Consul, Raft): three small machines with a disk
 * each, not counting labour.
 */
export const priceQuorum = ({ prices }: Prices): number =>
  quorumMachines * (hoursPerMonth * prices.t4gSmallHour.usd + diskGb * prices.gp3GbMonth.usd);

export const formatUsd = (usd: number): string => `$${usd.toFixed(2)}`;

const root = join(import.meta.dirname, '..', '..', '..');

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
