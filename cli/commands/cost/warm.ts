import type { Resolved } from '../../../local/template/index.ts';
import type { Line, Prices } from './prices.ts';

/**
 * The cost of keeping the failover functions warm: a scheduled invocation of each, which makes one
 * read.
 */

const callsPerMonth = 8_760;
/** Mostly spent waiting for a new connection. */
const callSeconds = 0.1;

export const priceWarmUp = ({ resources, attribute }: Resolved, { prices }: Prices): Line => {
  const targets = Object.values(resources)
    .filter(({ Type }) => Type === 'AWS::Scheduler::Schedule')
    .map(({ Properties }) => Properties['Target'] as Readonly<Record<string, unknown>>)
    .filter(({ Input: input }) => input === '{"warm":true}')
    .map(({ Arn: arn }) => String(arn));
  const memoryMb = Object.entries(resources)
    .filter(
      ([id, { Type }]) =>
        Type === 'AWS::Serverless::Function' && targets.includes(attribute(id, 'Arn')),
    )
    .reduce((sum, [, { Properties }]) => sum + Number(Properties['MemorySize']), 0);
  const {
    schedulerMillion,
    lambdaMillionRequests,
    traceMillion,
    dynamodbReadMillion,
    lambdaGbSecond,
  } = prices;
  const callUsd =
    (schedulerMillion.usd +
      lambdaMillionRequests.usd +
      traceMillion.usd +
      dynamodbReadMillion.usd) /
    1e6;
  return {
    what: `${targets.length} functions of a failover, warmed every five minutes`,
    usd:
      callsPerMonth *
      (targets.length * callUsd + (memoryMb / 1_024) * callSeconds * lambdaGbSecond.usd),
  };
};
