import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { isMap, isScalar, visit, type Document, type Node } from 'yaml';
import { systemClock } from '../../../adapters/os/clock.ts';
import { createTickerView, type TickerView } from '../../../cli/operations/sandbox/chain-ticker.ts';
import { buildStack } from '../../../infra/build/build-stack.ts';
import { closeServer } from '../../../local/loopback.ts';
import { tempDirForFile } from '../../support/temp-dir.ts';
import { deployAccount } from './deployed-account.ts';

/**
 * `baton doctor --self-test` as an operator runs it, with the real functions, and with IAM and key
 * policies enforced. Each fault must be named, and must fail only the checks that it concerns.
 */

const ejected = tempDirForFile('baton-ejected-');
let chain: TickerView;

beforeAll(async () => {
  await buildStack(ejected);
  chain = await createTickerView(systemClock);
  await chain.view.start();
});
afterAll(() => chain.view.close());

const watched = (vantages: readonly object[]): object => ({
  id: 'hub-1',
  chain: chain.view.config,
  vantages,
});

/** Removes the list items of a resource for which `matches` holds. */
const removeItems =
  (resource: string, matches: (item: unknown) => boolean) =>
  (template: Document): void => {
    let removed = 0;
    visit(template.getIn(['Resources', resource]) as Node, {
      Seq: (_, list) => {
        const kept = list.items.filter((item) => !matches(item));
        removed += list.items.length - kept.length;
        list.items = kept;
      },
    });
    expect(removed).toBe(1);
  };
const hasSid = (sid: string) => (item: unknown) => isMap(item) && item.get('Sid') === sid;

test.each(['full', 'essential'])('passes on a new stack with %s monitoring', async (setting) => {
  const aws = await deployAccount(ejected, (template) => {
    template.setIn(['Parameters', 'Monitoring', 'Default'], setting);
  });
  const alarms = aws.cloud.monitoring.cloudWatch.alarmNames;
  expect(alarms.includes('baton-MaintenanceDue')).toBe(setting === 'essential');
  const { exitCode, stdout, stderr } = await aws.baton('doctor', '--self-test');
  expect(stdout).toMatch(/^CHECK +RESULT +TIME +DETAILS\n/);
  const [, ...problemCounts] = stdout.trimEnd().split('\n').at(-1)?.match(/\d+/g) ?? [];
  expect(problemCounts, stdout).toEqual(['0', '0', '0', '0']);
  expect(stderr).toContain('baton');
  expect(exitCode).toBe(0);
  expect([...aws.court.refused].filter((line) => !line.includes('kms:Decrypt'))).toEqual([]);
  expect(aws.cloud.monitoring.cloudWatch.alarmNames).toEqual(alarms);
  expect(aws.cloud.published.map(({ subject }) => subject).sort()).toEqual([
    expect.stringMatching(/^Baton: .*self-test/),
    expect.stringMatching(/^OK: "baton-self-test-/),
  ]);
});

test('passes for each of the three roles, and probes every vantage', async () => {
  const aws = await deployAccount(ejected);
  expect(await aws.apply(watched(chain.view.vantages))).toMatchObject({ exitCode: 0 });
  for (const role of ['requester', 'approver', 'custodian']) {
    const { exitCode, findings, problems } = await aws.selfTest('--profile', role);
    expect(problems).toEqual({});
    expect(exitCode).toBe(0);
    expect(findings.map(({ check }) => check)).toEqual(
      expect.arrayContaining([
        ...['stack', 'concurrency', 'subscribers', 'watch', 'function'],
        ...['logs', 'log-groups', 'metric', 'alert', 'alarm', 'workflow', 'key-grant'],
        ...chain.view.vantages.map(({ name }) => `vantage:hub-1/${name}`),
      ]),
    );
  }
});

test('names a key policy that does not admit callers through CloudWatch Logs', async () => {
  const viaLogs = (item: unknown): boolean =>
    isScalar(item) && String(item.value).startsWith('logs.');
  const aws = await deployAccount(ejected, removeItems('TableKey', viaLogs));

  const rolledBack = await aws.baton('doctor', '--self-test');
  expect(rolledBack.exitCode).toBe(2);
  expect(rolledBack.stderr).toMatch(/ROLLBACK_COMPLETE.*CloudWatch Logs.*Logs: /);
  expect(rolledBack.stderr).toMatch(/next: .*kms:ViaService/);

  // The same policy on a running stack, as after an edit of the key.
  for (const [key, stack] of aws.cloudFormation.stacks) {
    aws.cloudFormation.stacks.set(key, { ...stack, status: 'CREATE_COMPLETE', failure: undefined });
  }
  const { exitCode, problems } = await aws.selfTest();
  const denied = {
    state: 'fail',
    reason: 'LogKeyDenied',
    next: expect.stringContaining('kms:ViaService') as string,
  };
  expect(Object.keys(problems), JSON.stringify(problems)).toEqual(['logs', 'log-groups', 'metric']);
  expect(problems).toMatchObject({
    logs: denied,
    'log-groups': denied,
    metric: { state: 'unchecked' },
  });
  expect(exitCode).toBe(7);
});

test('names a permission that a function of the workflow lacks', async () => {
  const aws = await deployAccount(ejected, removeItems('FenceRole', hasSid('WriteLease')));
  const { exitCode, findings, problems } = await aws.selfTest();
  expect(findings.filter(({ state }) => state === 'fail')).toHaveLength(1);
  expect(problems['step:Fence']).toMatchObject({
    state: 'fail',
    reason: 'AccessDenied',
    sentence: expect.stringMatching(/FenceRole .*dynamodb:UpdateItem/) as string,
  });
  expect(exitCode).toBe(7);
});

test('names a vantage with a private address, without its token', async () => {
  const [reachable] = chain.view.vantages;
  const server = createServer((incoming, response) => {
    request(new URL(incoming.url ?? '', reachable?.url), (reply) => reply.pipe(response)).end();
  }).listen(0, '127.10.0.1');
  await once(server, 'listening');
  onTestFinished(() => closeServer(server));
  const url = `http://127.10.0.1:${(server.address() as AddressInfo).port}/?key=hunter2hunter2`;
  const aws = await deployAccount(ejected);
  const vantages = [reachable ?? {}, { name: 'office', url }];
  expect(await aws.apply(watched(vantages))).toMatchObject({ exitCode: 0 });

  const { exitCode, problems, findings } = await aws.selfTest();
  expect(Object.keys(problems), JSON.stringify(problems)).toEqual(['vantage:hub-1/office']);
  expect(problems['vantage:hub-1/office']).toMatchObject({
    state: 'fail',
    reason: 'PrivateAddress',
    sentence: expect.stringContaining('127.10.0.1') as string,
    next: expect.stringContaining('VantageSubnetIds') as string,
  });
  expect(JSON.stringify(findings)).not.toContain('hunter2');
  expect(exitCode).toBe(7);
});

test('names an unconfirmed subscription, and alarms that may not use the topic’s key', async () => {
  const aws = await deployAccount(ejected, removeItems('TableKey', hasSid('Alarms')));
  for (const subscriber of aws.cloud.subscribers) subscriber.isConfirmed = false;
  const { exitCode, problems } = await aws.selfTest();
  expect(Object.keys(problems), JSON.stringify(problems)).toEqual(['subscribers', 'alarm']);
  expect(problems).toMatchObject({
    subscribers: {
      state: 'fail',
      reason: 'SubscriptionUnconfirmed',
      sentence: expect.stringContaining('operator@example.com') as string,
    },
    alarm: {
      state: 'fail',
      reason: 'AlarmCannotPublish',
      sentence: expect.stringContaining('kms:GenerateDataKey') as string,
    },
  });
  expect(exitCode).toBe(7);
});

test('names too little Lambda concurrency, although the function cannot start', async () => {
  const aws = await deployAccount(ejected);
  const { lambda } = aws.cloud;
  // Watch takes the only slot.
  lambda.concurrencyLimit = 1;
  await vi.waitUntil(async () => !(await lambda.invoke('baton-settle', { warm: true })).ok, 60_000);
  const { exitCode, problems } = await aws.selfTest();
  const next = expect.stringContaining('request-service-quota-increase') as string;
  expect(Object.keys(problems), JSON.stringify(problems)).toEqual(['concurrency', 'function']);
  expect(problems).toMatchObject({
    concurrency: {
      state: 'fail',
      reason: 'ConcurrencyTooLow',
      sentence: expect.stringMatching(/\b1\b/) as string,
      next,
    },
    function: { state: 'fail', reason: 'Throttled', next },
  });
  expect(exitCode).toBe(7);
});
