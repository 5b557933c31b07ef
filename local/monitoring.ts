import { logFailure } from '../adapters/os/failure-log.ts';
import type { Clock } from '../core/safety/time.ts';
import { LocalCloudWatch } from './aws/cloudwatch.ts';
import { LocalLogs } from './aws/logs.ts';
import { LocalMetrics } from './aws/metrics.ts';
import type { OnCall, Service } from './aws/server.ts';
import { region, type Deployment } from './deployment.ts';
import type { PoolListener } from './lambda/pool.ts';

/** Connects the local Lambda, Logs, metrics, alarms and topic to each other, as AWS does. */

export interface Monitoring {
  readonly logs: LocalLogs;
  readonly metrics: LocalMetrics;
  readonly cloudWatch: LocalCloudWatch;
  readonly listener: PoolListener;
}

interface MonitoringOptions {
  readonly deployment: Deployment;
  readonly clock: Clock;
  readonly sns: Service;
  /** Also authorizes the calls that one service makes to another. */
  readonly onCall: OnCall | undefined;
}

export const createMonitoring = (options: MonitoringOptions): Monitoring => {
  const { deployment, clock, sns, onCall } = options;
  const { resolved } = deployment;
  const metrics = new LocalMetrics(clock);
  const logs = new LocalLogs(resolved, clock, (line) => metrics.extract(line));
  const cloudWatch = new LocalCloudWatch({
    resolved,
    clock,
    metrics,
    publish: async (input) => {
      const caller = { arn: 'cloudwatch.amazonaws.com', region };
      await onCall?.({ caller, target: sns.target, action: 'Publish', input });
      await sns.handle('Publish', input, caller);
    },
  });
  /** Lambda writes with the function's own role, and drops the lines if that is refused. */
  const deliver = async (name: string, lines: readonly string[]): Promise<void> => {
    const source = deployment.functions.find((item) => item.name === name.split(':')[0]);
    if (!source) return;
    const input = { logGroupName: `/aws/lambda/${source.name}`, logStreamName: 'local' };
    const caller = { arn: source.principal, region };
    await onCall?.({ caller, target: logs.target, action: 'PutLogEvents', input });
    logs.ingest(input.logGroupName, input.logStreamName, lines);
  };
  const listener: PoolListener = {
    onOutput: (name, lines) => {
      deliver(name, lines).catch((error: unknown) => {
        logFailure(`Delivering the log of ${name}`, error);
      });
    },
    onThrottle: () => metrics.put({ Namespace: 'AWS/Lambda', MetricName: 'Throttles' }, 1),
  };
  return { logs, metrics, cloudWatch, listener };
};
