import { expect, test } from 'vitest';
import { toAlert } from '../../adapters/alerts/alert.ts';
import { getNoticeAttributes, type Notice } from '../../core/approvals/notice.ts';
import { noMetrics } from '../../test/support/aws/fake-metrics.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { checkMonitoring } from './check-monitoring.ts';
import type { Monitoring } from './make-monitoring.ts';

/** The slow and rare cases. test/integration/self-test covers the real calls and policies. */

const ownGroups = [
  ...['self-test', 'watch', 'survey'].map((name) => `/aws/lambda/baton-${name}`),
  '/aws/vendedlogs/states/baton-failover',
].map((logGroupName) => ({ logGroupName, kmsKeyId: 'own' }));
const neighbour = { logGroupName: '/aws/lambda/baton-prod-watch', kmsKeyId: 'other' };
const reject = (name: string) => () =>
  Promise.reject(Object.assign(new Error('It failed.'), { name }));

const run = async (
  changes: {
    logs?: Partial<Monitoring['logs']>;
    cloudWatch?: Partial<Monitoring['cloudWatch']>;
  } = {},
) => {
  const clock = new VirtualClock();
  const written = new Map<string, string>();
  const deleted: string[] = [];
  const notices: Notice[] = [];
  const monitoring: Monitoring = {
    stack: 'baton',
    topic: 'arn:aws:sns:us-east-1:123456789012:baton',
    print: () => undefined,
    notify: { publish: async (notice) => void notices.push(notice) },
    logs: {
      listGroups: async (prefix) =>
        [...ownGroups, neighbour].filter(({ logGroupName }) => logGroupName.startsWith(prefix)),
      write: async ({ logGroupName }, message) => void written.set(logGroupName, message),
      read: async ({ logGroupName }) => [written.get(logGroupName) ?? ''],
      contains: async () => true,
      ...changes.logs,
    },
    cloudWatch: {
      sum: async () => 1,
      createIdleAlarm: async () => undefined,
      setOk: async () => undefined,
      readAction: async () => ({ succeeded: true, summary: '' }),
      listAlarmsBefore: async () => [],
      deleteAlarms: async (names) => void deleted.push(...names),
      ...changes.cloudWatch,
    },
  };
  const deps = {
    clock,
    randomHex: (bytes: number) => 'ab'.repeat(bytes),
    metrics: noMetrics,
    monitoring,
  };
  const checks = await clock.run(checkMonitoring(deps, new AbortController().signal));
  const problems = checks
    .filter(({ state }) => state !== 'passed')
    .map(({ name, state, reason }) => `${name} ${state} ${reason}`);
  return { problems, written, deleted, notices, tookMs: clock.monotonicMs() };
};

test('leaves the log groups of a stack with a longer name alone', async () => {
  const { problems, written } = await run();
  expect(problems).toEqual([]);
  expect([...written.keys()]).toEqual(ownGroups.map(({ logGroupName }) => logGroupName));
});

test('its message is resolved from the start, so a pager opens no incident', async () => {
  const [notice] = (await run()).notices as [Notice];
  const attributes = Object.entries(getNoticeAttributes(notice)).map(
    ([name, Value]) => [name, { Value }] as const,
  );
  const sns = {
    MessageId: '1',
    TopicArn: '',
    Timestamp: '',
    Message: notice.message,
    MessageAttributes: Object.fromEntries(attributes),
  };
  expect(toAlert(sns, 'baton')).toMatchObject({ kind: 'test', over: true, severity: 'info' });
});

test('whatever has not arrived in time is unknown, and the alarm is still deleted', async () => {
  const { problems, deleted, tookMs } = await run({
    logs: { contains: async () => false, read: async () => [] },
    cloudWatch: { sum: async () => 0, readAction: async () => undefined },
  });
  expect(problems).toEqual([
    'logs unknown LogLate',
    'log-groups unknown LogLate',
    'metric unknown MetricLate',
    'alarm unknown AlarmLate',
  ]);
  expect(deleted).toEqual(['baton-self-test-abababab']);
  expect(tookMs).toBeLessThan(90_000);
});

test('deletes an alarm that an earlier run left, but none of another stack', async () => {
  const old = ['baton-self-test-01234567', 'baton-self-test-WatcherSilent'];
  const { deleted } = await run({ cloudWatch: { listAlarmsBefore: async () => old } });
  expect(deleted).toEqual(['baton-self-test-abababab', old[0]]);
});

test.each([
  [
    'a deleted log group',
    { logs: { listGroups: async () => ownGroups.slice(0, 3) } },
    'log-groups failed LogGroupMissing',
  ],
  [
    'a subnet without a route',
    { logs: { listGroups: reject('TimeoutError') } },
    'log-groups unknown ServiceUnreachable',
  ],
  [
    'a refused call',
    { cloudWatch: { setOk: reject('AccessDenied') } },
    'alarm failed AccessDenied',
  ],
])('names %s', async (_, changes, problem) => {
  expect((await run(changes)).problems).toEqual([problem]);
});
