import { describe, expect, test } from 'vitest';
import { listAlarmNames } from '../../../core/fleet/alarms.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { homeWith, listAlarms } from '../../../test/infra/alarms/stack.ts';
import { amber, birch, cedar, makeConfig } from '../../../test/support/core.ts';
import type { Finding } from './finding.ts';
import { checkDeployment, checkMachines } from './check-stack.ts';
import type { AlarmFacts, StackFacts, ValidatorFacts } from '../stack/stack-reader.ts';

const nowMs = epochMs(1_700_000_000_000);
const alarm = (name: string, options: Partial<AlarmFacts> = {}): AlarmFacts => ({
  name: `baton-${name}`,
  state: 'OK',
  actionsEnabled: true,
  actions: 1,
  sinceMs: 0,
  ...options,
});
const deployed = (Monitoring: string, SlackEnabled = 'false'): AlarmFacts[] =>
  [...listAlarms(homeWith({ Monitoring, SlackEnabled }))].map(([id, definition]) =>
    alarm(id, { actions: definition.alarm.length }),
  );
const healthyAlarms = deployed('full');
const facts = (options: Partial<StackFacts> = {}): StackFacts => ({
  stack: 'baton',
  documents: {
    value: [
      { name: 'baton-fence', same: true },
      { name: 'baton-rejoin', same: true },
    ],
  },
  keyState: { value: 'Enabled' },
  secrets: { value: { locked: [], open: [], stranded: [] } },
  alarms: { value: healthyAlarms },
  subscriptions: { value: { confirmed: 2, pending: 0 } },
  schedules: { value: [{ name: 'baton-WatchSchedule-1', state: 'ENABLED' }] },
  clockAheadMs: { value: 9_999 },
  concurrency: { value: 1_000 },
  ...options,
});
const select = (check: string, findings: readonly Finding[]): Finding[] =>
  findings.filter((finding) => finding.check === check);
const checkStack = (check: string, options: Partial<StackFacts>): Finding[] =>
  select(check, checkDeployment(facts(options), nowMs));
const expectStates = (findings: readonly Finding[], ...states: string[]): void => {
  expect(findings.map(({ state }) => state)).toEqual(states);
  expect(findings.map(({ sentence }) => sentence).join('\n')).toMatchSnapshot();
};

describe('the stack', () => {
  test('passes when it is healthy', () => {
    expect(
      checkDeployment(facts(), nowMs).map(({ check, sentence }) => `${check}: ${sentence}`),
    ).toMatchSnapshot();
    expect(
      checkDeployment(facts(), nowMs).every(({ state, next }) => state === 'ok' && next === null),
    ).toBe(true);
  });
  test('is unknown, and never ok, if AWS does not respond', () => {
    const unknown = { unknown: 'Not known: no answer.' };
    const nothing = {
      documents: unknown,
      keyState: unknown,
      secrets: unknown,
      alarms: unknown,
      subscriptions: unknown,
      schedules: unknown,
      clockAheadMs: unknown,
    };
    const found = checkDeployment(facts({ ...nothing, concurrency: unknown }), nowMs);
    expect(found.pop()).toMatchObject({ check: 'concurrency', state: 'unchecked' });
    expect(found.map(({ state }) => state)).toEqual(Array.from({ length: 7 }, () => 'unknown'));
    expect(found.every(({ next }) => next?.includes('docs/reference/permissions.md'))).toBe(true);
  });
  test.each<[string, Partial<StackFacts>, string]>([
    ['documents', { documents: { value: [{ name: 'baton-fence', same: false }] } }, 'warn'],
    ['custody-key', { keyState: { value: 'PendingDeletion' } }, 'fail'],
    ['subscriptions', { subscriptions: { value: { confirmed: 0, pending: 1 } } }, 'fail'],
    ['subscriptions', { subscriptions: { value: { confirmed: 1, pending: 1 } } }, 'warn'],
    ['subscriptions', { subscriptions: { value: null } }, 'unchecked'],
    ['schedules', { schedules: { value: [] } }, 'fail'],
    ['schedules', { schedules: { value: [{ name: 'baton-W', state: 'DISABLED' }] } }, 'fail'],
    ['clock', { clockAheadMs: { value: 10_000 } }, 'ok'],
    ['clock', { clockAheadMs: { value: -10_001 } }, 'warn'],
    ['clock', { clockAheadMs: { value: 240_000 } }, 'warn'],
    ['clock', { clockAheadMs: { value: 240_001 } }, 'fail'],
  ])('%s with %j', (check, options, state) => {
    expectStates(checkStack(check, options), state);
  });
});

describe('the machines', () => {
  const machine = (
    options: Partial<{ state: string; tag: string | null; hibernates: boolean }> = {},
  ) => ({ state: 'running', tag: 'baton', ...options });
  const seen = (options: Partial<ValidatorFacts> = {}): ValidatorFacts => ({
    stack: 'baton',
    agents: { value: { [amber]: 'Online', [birch]: 'Online' } },
    machines: { value: { [amber]: machine(), [birch]: machine() } },
    watched: { value: undefined },
    head: { value: 100 },
    kmsKey: null,
    ...options,
  });
  const about = (
    check: string,
    options: Partial<ValidatorFacts>,
    config = makeConfig(),
  ): Finding[] => select(check, checkMachines(seen(options), config));
  test('pass when they are healthy', () => {
    expectStates(checkMachines(seen(), makeConfig()), 'ok', 'ok', 'ok', 'ok', 'ok');
  });
  test.each<[string, Partial<ValidatorFacts>, string]>([
    ['chain', { watched: { value: 'unobservable' } }, 'fail'],
    ['chain', { watched: { value: 'suspect' } }, 'ok'],
    ['chain', { watched: { unknown: 'x' } }, 'unknown'],
    ['chain', { head: { unknown: 'x' } }, 'unknown'],
    ['chain', { head: { value: null } }, 'unchecked'],
    ['agent', { agents: { value: { [birch]: 'Online' } } }, 'fail'],
    ['agent', { agents: { value: { [amber]: 'ConnectionLost' } } }, 'fail'],
    ['agent', { agents: { unknown: 'x' } }, 'unknown'],
    ['machine', { machines: { value: {} } }, 'fail'],
    ['machine', { machines: { value: { [amber]: machine({ tag: null }) } } }, 'fail'],
    ['machine', { machines: { value: { [amber]: machine({ tag: 'other' }) } } }, 'fail'],
    ['machine', { machines: { value: { [amber]: machine({ state: 'stopped' }) } } }, 'warn'],
    ['machine', { machines: { value: { [amber]: machine({ hibernates: true }) } } }, 'fail'],
    ['machine', { machines: { unknown: 'x' } }, 'unknown'],
  ])('%s with %j', (check, options, state) => {
    expectStates(about(check, options).slice(0, 1), state);
  });
  test('with a KMS key, checks that it is the right key and who may sign with it', () => {
    const key = { spec: 'ECC_NIST_EDWARDS25519', usage: 'SIGN_VERIFY', publicKey: 'AAAA' };
    const kmsKey = { key: { value: key }, policy: { value: {} }, publicKey: 'AAAA' };
    expect(about('kms-key', { kmsKey })).toMatchObject([{ state: 'ok' }]);
    expect(about('kms-signers', { kmsKey })).toMatchObject([{ state: 'warn' }]);
    expect(about('kms-key', {})).toEqual([]);
  });
  test('an unreachable SSM agent fails only if the policy accepts its proof', () => {
    const config = makeConfig({ policy: { approvers: ['role/a'], evidence: ['relinquished'] } });
    expectStates(about('agent', { agents: { value: {} } }, config), 'warn', 'warn');
  });
  test('EC2 is not queried for bare metal, and a machine without a power fence is reported as such', () => {
    const config = makeConfig((options) => {
      const [first = {}] = options['nodes'] as Record<string, unknown>[];
      options['nodes'] = [
        { ...first, power: false },
        { name: 'cedar', id: cedar, principal: 'arn:aws:iam::123456789012:role/cedar' },
      ];
    });
    expectStates(about('machine', {}, config), 'ok');
    expectStates(about('agent', {}, config), 'ok', 'fail');
  });
  test('Slack is reported as not checked if an approver uses it', () => {
    const config = makeConfig({ policy: { approvers: ['slack/T01/U01/robin', 'role/a'] } });
    expectStates(about('slack', {}, config), 'unchecked');
    expect(about('slack', {})).toEqual([]);
  });
});

test('the low concurrency limit of a new account, and a half-done upgrade, are warnings', () => {
  const schedules = { value: [{ name: 'baton-CanarySchedule-1', state: 'ENABLED' }] };
  expectStates(checkStack('concurrency', { concurrency: { value: 10 } }), 'warn');
  expectStates(checkStack('schedules', { schedules }), 'warn');
});

describe('the alarms of the template', () => {
  const check = (value: AlarmFacts[]): Finding[] => checkStack('alarms', { alarms: { value } });
  const getState = (value: AlarmFacts[]): string | undefined => check(value)[0]?.state;
  const others = healthyAlarms.filter(({ name }) => name !== 'baton-GuardSilent');
  const withOne = (options: Partial<AlarmFacts>): AlarmFacts[] => [
    ...others,
    alarm('GuardSilent', options),
  ];
  const withoutDataFor = (ms: number): AlarmFacts[] =>
    withOne({ state: 'INSUFFICIENT_DATA', sinceMs: nowMs - ms });

  test('are exactly those that the doctor knows', () => {
    const names = ['essential', 'full']
      .flatMap((setting) => deployed(setting, 'true'))
      .map(({ name }) => name.replace('baton-', ''));
    expect(listAlarmNames()).toEqual([...new Set(names)].sort());
  });
  test.each(['essential', 'full'])('pass with %s monitoring, unless one is missing', (setting) => {
    const alarms = deployed(setting);
    expect(getState(alarms)).toBe('ok');
    expect(alarms.filter((_, index) => getState(alarms.toSpliced(index, 1)) === 'ok')).toEqual([]);
  });
  test.each<[string, AlarmFacts[], string]>([
    ['none exists', [], 'fail'],
    ['none notifies', healthyAlarms.map((found) => ({ ...found, actions: 0 })), 'fail'],
    ['one is disabled', withOne({ actionsEnabled: false }), 'fail'],
    ['one is missing', others, 'warn'],
    ['one fires', withOne({ state: 'ALARM' }), 'warn'],
    ['one has had no data for over an hour', withoutDataFor(3_600_001), 'warn'],
    ['one has had no data for just an hour', withoutDataFor(3_600_000), 'ok'],
  ])('%s', (_, alarms, state) => {
    expectStates(check(alarms), state);
  });
});
