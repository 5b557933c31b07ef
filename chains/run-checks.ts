import { logFailure } from '../adapters/os/failure-log.ts';
import type { CheckName, Findings, HealthReport } from '../core/health/checks.ts';
import { describeVantageError } from './probe.ts';

export type Check = () => Findings | Promise<Findings>;

/** Runs a monitor's checks at once. One that throws is unknown, and the others are unaffected. */
export const runChecks = async (
  checks: Readonly<Partial<Record<CheckName, Check>>>,
): Promise<HealthReport['checks']> => {
  const results = Object.entries(checks).map(async ([name, check]): Promise<[string, Findings]> => {
    try {
      return [name, await check()];
    } catch (error) {
      logFailure(`The ${name} check`, error);
      return [name, { unknown: describeVantageError(error) }];
    }
  });
  return Object.fromEntries(await Promise.all(results));
};
