import { unknown, type CheckOutcome, type SelfTestCheck } from '../../core/self-test/check.ts';
import { checkAlarm, checkAlert } from './check-alerts.ts';
import { checkLogGroups, checkMetric, checkOwnLog } from './check-logs.ts';
import type { MonitoringDeps } from './make-monitoring.ts';
import { runCheck } from './run-check.ts';

/** Lambda delivers logs and metrics even from a subnet whose code cannot reach those APIs. */
const explainTimeout = (error: unknown): CheckOutcome => {
  if (!(error instanceof Error) || !['TimeoutError', 'AbortError'].includes(error.name))
    throw error;
  return unknown(
    'ServiceUnreachable',
    `The function got no response from AWS: ${error.message}`,
    'If you set VantageSubnetIds, give those subnets a NAT gateway, or VPC endpoints for logs, monitoring and sns.',
  );
};

/** Checks the paths by which operators learn of a problem. */
export const checkMonitoring = (
  deps: MonitoringDeps,
  signal: AbortSignal,
): Promise<SelfTestCheck[]> => {
  const run = (name: string, check: () => Promise<CheckOutcome>): Promise<SelfTestCheck> =>
    runCheck(name, deps.clock, () => check().catch(explainTimeout));
  let haveLogsFailed = false;
  return Promise.all([
    run('logs', () => checkOwnLog(deps, signal)).then((check) => {
      haveLogsFailed = check.state === 'failed';
      return check;
    }),
    run('log-groups', () => checkLogGroups(deps, signal)),
    run('metric', () => checkMetric(deps, () => haveLogsFailed, signal)),
    run('alert', () => checkAlert(deps, signal)),
    run('alarm', () => checkAlarm(deps, signal)),
  ]);
};
