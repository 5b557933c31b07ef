import type { ValidatorConfig } from '../../../core/config/config.ts';
import { acceptsEvidence } from '../../../core/safety/proofs.ts';
import type { Resolved } from '../../../local/template/index.ts';
import type { Minute } from './minute.ts';
import type { Line, Prices } from './prices.ts';

/** Charges that no call of Baton shows: they follow from how AWS runs it, and are estimates. */

export const minutesPerMonth = 43_800;
const fiveMinutesPerMonth = minutesPerMonth / 5;
const daysPerMonth = minutesPerMonth / 1_440;

/** Lambda's own lines about an invocation, and the handler's summary. */
const invocationLogBytes = 900;
const metricLineBytes = 600;
/** Lambda replaces a process about every two hours, and a metric is billed by the hour. */
const shareOfHoursWithNewProcess = 0.5;
/** KMS bills a key again for each of its first two yearly rotations. */
export const billedRotations = 2;

export const listResources = ({ resources }: Resolved, type: string) =>
  Object.values(resources).flatMap(({ Type, Properties }) => (Type === type ? [Properties] : []));

export const countSchedules = (resolved: Resolved, rate: string): number =>
  listResources(resolved, 'AWS::Scheduler::Schedule').filter(
    (schedule) => schedule['ScheduleExpression'] === rate,
  ).length;

const priceLogs = (bytes: number, { prices }: Prices): number =>
  (bytes / 2 ** 30) * prices.logGb.usd;

/** DynamoDB asks KMS every five minutes for each caller. The same is assumed for each log group. */
const priceKeyUsers = (users: number, { prices }: Prices): number =>
  ((users * fiveMinutesPerMonth) / 1e6) * prices.kmsRequestMillion.usd;

export const priceStackOverhead = (resolved: Resolved, minute: Minute, prices: Prices): Line[] => {
  const everyMinute = countSchedules(resolved, 'rate(1 minute)');
  const everyFive = countSchedules(resolved, 'rate(5 minutes)');
  const bytesPerMinute =
    (everyMinute + everyFive / 5) * invocationLogBytes + minute.metricLines * metricLineBytes;
  return [
    {
      what: `${minute.startupMetrics} metrics that a new process resets to zero`,
      usd: minute.startupMetrics * shareOfHoursWithNewProcess * prices.prices.metricMonth.usd,
    },
    { what: 'logs', usd: priceLogs(bytesPerMinute * minutesPerMonth, prices) },
    {
      what: 'KMS requests for the table and the logs',
      usd: priceKeyUsers(2 * (everyMinute + everyFive), prices),
    },
  ];
};

export const priceHybridNode = ({ prices }: Prices): number =>
  daysPerMonth * prices.hybridRunCommand.usd;

export const priceNodeOverhead = ({ nodes, policy }: ValidatorConfig, prices: Prices): Line[] => {
  const hybridNodes = nodes.filter(({ id }) => id.startsWith('mi-')).length;
  const fenceTests = {
    what: 'Run Command: the daily fence test of nodes outside EC2',
    usd: hybridNodes * priceHybridNode(prices),
  };
  return [
    { what: 'KMS requests for the guards’ table access', usd: priceKeyUsers(nodes.length, prices) },
    ...(hybridNodes > 0 && acceptsEvidence(policy, 'stopped') ? [fenceTests] : []),
  ];
};

/** What each billed rotation adds to every later month. */
export const priceRotation = (resolved: Resolved, { prices }: Prices): number =>
  listResources(resolved, 'AWS::KMS::Key').filter((key) => key['EnableKeyRotation'] === true)
    .length * prices.kmsKeyMonth.usd;

const heartbeatSeconds = 0.5;

/** @param resolved a stack with `RelayEnabled=true`. */
export const priceRelay = ({ resources }: Resolved, priceList: Prices): number => {
  const { prices } = priceList;
  const memoryGb = Number(resources['RelayFunction']?.Properties['MemorySize']) / 1_024;
  const requestsUsd =
    prices.schedulerMillion.usd +
    prices.lambdaMillionRequests.usd +
    prices.traceMillion.usd +
    prices.dynamodbReadMillion.usd;
  const callUsd =
    requestsUsd / 1e6 +
    memoryGb * heartbeatSeconds * prices.lambdaGbSecond.usd +
    priceLogs(invocationLogBytes, priceList);
  // The table, the log group and the relay's parameter.
  return fiveMinutesPerMonth * callUsd + priceKeyUsers(3, priceList);
};
