import { expect, test } from 'vitest';
import { durationMs, epochMs } from '../../../core/safety/time.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { loadLocalDeployment } from '../../../infra/build/artifacts.ts';
import { PolicyEnforcer } from '../../infra/iam/policy-enforcer.ts';
import { collectPolicies, type Policy } from '../../infra/iam/stack.ts';
import { localSns, type Published } from '../../../local/aws/sts-sns.ts';
import { createMonitoring } from '../../../local/monitoring.ts';
import { waitFor, waitUntil } from '../../support/wait.ts';

const deployment = loadLocalDeployment();
const startMs = 1_800_000_000_000;

const start = (change?: (policy: Policy) => Policy) => {
  let nowMs = startMs;
  const published: Published[] = [];
  const enforcer = new PolicyEnforcer(collectPolicies(deployment.resolved, change), deployment);
  const monitoring = createMonitoring({
    deployment,
    clock: { ...systemClock, epochMs: () => epochMs(nowMs) },
    sns: localSns((message) => published.push(message)),
    onCall: (call) => enforcer.authorize(call),
  });
  const advance = (): void => {
    nowMs += durationMs(5_000);
  };
  return { ...monitoring, published, enforcer, advance };
};

const withoutStatement =
  (sid: string) =>
  (policy: Policy): Policy => ({
    ...policy,
    statements: policy.statements.filter(({ Sid }) => Sid !== sid),
  });

const metricLine = JSON.stringify({
  _aws: {
    Timestamp: startMs,
    CloudWatchMetrics: [
      { Namespace: 'Baton', Dimensions: [['service']], Metrics: [{ Name: 'WatchRounds' }] },
    ],
  },
  service: 'baton',
  WatchRounds: [1, 2],
});
const query = {
  Namespace: 'Baton',
  MetricName: 'WatchRounds',
  Dimensions: [{ Name: 'service', Value: 'baton' }],
  StartTime: startMs / 1_000,
  EndTime: startMs / 1_000 + 60,
  Period: 60,
};
const stream = { logGroupName: '/aws/lambda/baton-watch', logStreamName: 'local' };

test('a function’s line and its metric become readable after a delay', async () => {
  const { listener, logs, metrics, advance } = start();
  listener.onOutput('baton-watch', [metricLine]);
  const read = () => logs.handle('GetLogEvents', stream);
  expect(await waitFor(read)).toEqual({ events: [] });
  expect(metrics.sum(query)).toEqual([]);
  advance();
  expect(await read()).toMatchObject({ events: [{ message: metricLine }] });
  expect(metrics.sum(query)).toEqual([{ Timestamp: startMs / 1_000, Sum: 3 }]);
  expect(metrics.sum({ ...query, Dimensions: [] })).toEqual([]);
});

test.each(['OwnLog', 'ThroughServices', 'Logs'])(
  'without the statement %s, the line and its metric are lost',
  async (sid) => {
    const { listener, metrics, enforcer, advance } = start(withoutStatement(sid));
    listener.onOutput('baton-watch', [metricLine]);
    await waitUntil(() => enforcer.refused.size > 0);
    advance();
    expect(metrics.sum(query)).toEqual([]);
  },
);

test.each([
  ['nothing', 'Succeeded', 1],
  ['Alarms', 'Failed', 0],
  ['AlarmsOfThisAccount', 'Failed', 0],
])('with %s removed from the policies, an alarm’s action has %s', async (sid, state, count) => {
  const { cloudWatch, published, advance } = start(withoutStatement(sid));
  const alarm = { AlarmName: 'baton-WatcherSilent' };
  await cloudWatch.handle('SetAlarmState', { ...alarm, StateValue: 'ALARM' });
  advance();
  expect(JSON.stringify(await cloudWatch.handle('DescribeAlarmHistory', alarm))).toContain(state);
  expect(published).toHaveLength(count);
});
