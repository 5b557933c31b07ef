import { describe, expect, test } from 'vitest';
import { epochMs } from '../../../core/safety/time.ts';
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
  alarms: { value: [alarm('One'), alarm('Two', { actions: 0 })] },
  runbooks: ['One', 'Two'],
  subscriptions: { value: { confirmed: 2, pending: 0 } },
  schedules: { value: [{ name: 'baton-WatchSchedule-1', state: 'ENABLED' }] },
  clockAheadMs: { value: 9_999 },
  concurrency: { value: 1_000 },
  ...options,
});
const summarize = (check: string, findings: readonly Finding[]): string[] =>
  findings
    .filter((finding) => finding.check === check)
    .map(({ state, sentence }) => `${state}: ${sentence}`);
const checkStack = (check: string, options: Partial<StackFacts> = {}): string | undefined =>
  summarize(check, checkDeployment(facts(options), nowMs))[0];

describe('the stack', () => {
  test('passes when it is healthy', () => {
    expect(
      checkDeployment(facts(), nowMs).map(({ check, sentence }) => `${check}: ${sentence}`),
    ).toEqual([
      'documents: baton-fence, baton-rejoin match this version of Baton.',
      'custody-key: The custody key is enabled. Only a key release can test its grants.',
      'secrets: No Slack, relay or power secret is exposed.',
      'alarms: 2 alarms are enabled; 1 of them send notifications.',
      'subscriptions: The alert topic has 2 confirmed subscriptions.',
      'schedules: 1 schedule is enabled.',
      'clock: This machine’s clock agrees with AWS’s.',
      'concurrency: Lambda’s concurrency limit in this Region is 1000.',
    ]);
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
    [
      'documents',
      { documents: { value: [{ name: 'baton-fence', same: false }] } },
      'warn: Different from this version of Baton: baton-fence.',
    ],
    [
      'custody-key',
      { keyState: { value: 'PendingDeletion' } },
      'fail: The custody key is PendingDeletion: no key can be released.',
    ],
    ['alarms', { alarms: { value: [] } }, 'fail: No alarm sends notifications.'],
    [
      'alarms',
      { alarms: { value: [alarm('One', { actions: 0 }), alarm('Two', { actions: 0 })] } },
      'fail: No alarm sends notifications.',
    ],
    [
      'alarms',
      { alarms: { value: [alarm('One'), alarm('Two', { actionsEnabled: false })] } },
      'fail: Disabled: baton-Two.',
    ],
    ['alarms', { alarms: { value: [alarm('One')] } }, 'warn: Missing: Two.'],
    [
      'alarms',
      { alarms: { value: [alarm('One'), alarm('Two', { state: 'ALARM' })] } },
      'warn: Firing now: baton-Two.',
    ],
    [
      'alarms',
      {
        alarms: {
          value: [
            alarm('One'),
            alarm('Two', { state: 'INSUFFICIENT_DATA', sinceMs: nowMs - 3_600_001 }),
          ],
        },
      },
      'warn: Without data for an hour or more: baton-Two.',
    ],
    [
      'alarms',
      {
        alarms: {
          value: [
            alarm('One'),
            alarm('Two', { state: 'INSUFFICIENT_DATA', sinceMs: nowMs - 3_600_000 }),
          ],
        },
      },
      'ok: 2 alarms are enabled; 2 of them send notifications.',
    ],
    [
      'subscriptions',
      { subscriptions: { value: { confirmed: 0, pending: 1 } } },
      'fail: The alert topic has no confirmed subscription (1 pending).',
    ],
    [
      'subscriptions',
      { subscriptions: { value: { confirmed: 1, pending: 1 } } },
      'warn: The alert topic has 1 confirmed subscription, and 1 pending.',
    ],
    [
      'subscriptions',
      { subscriptions: { value: null } },
      'unchecked: BATON_TOPIC is not set, so the alert topic is unknown.',
    ],
    ['schedules', { schedules: { value: [] } }, 'fail: There is no schedule, so Watch never runs.'],
    [
      'schedules',
      { schedules: { value: [{ name: 'baton-W', state: 'DISABLED' }] } },
      'fail: Disabled: baton-W.',
    ],
    ['clock', { clockAheadMs: { value: 10_000 } }, 'ok: This machine’s clock agrees with AWS’s.'],
    [
      'clock',
      { clockAheadMs: { value: -10_001 } },
      'warn: This machine’s clock is -10 s ahead of AWS’s.',
    ],
    [
      'clock',
      { clockAheadMs: { value: 240_000 } },
      'warn: This machine’s clock is 240 s ahead of AWS’s.',
    ],
    [
      'clock',
      { clockAheadMs: { value: 240_001 } },
      'fail: This machine’s clock is 240 s ahead of AWS’s.',
    ],
  ])('%s with %o', (check, options, expected) => {
    expect(checkStack(check, options)).toBe(expected);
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
  ): string[] => summarize(check, checkMachines(seen(options), config));
  test('pass when they are healthy', () => {
    expect(
      checkMachines(seen(), makeConfig()).map(
        ({ check, node, sentence }) => `${check} ${node ?? '-'}: ${sentence}`,
      ),
    ).toEqual([
      'chain -: The vantages respond to this machine too, at height 100.',
      'agent amber: Its SSM agent is online.',
      'agent birch: Its SSM agent is online.',
      'machine amber: Running, and tagged so that EC2 may stop it. Only a real fence tests the stop itself.',
      'machine birch: Running, and tagged so that EC2 may stop it. Only a real fence tests the stop itself.',
    ]);
  });
  test.each<[string, Partial<ValidatorFacts>, string]>([
    [
      'chain',
      { watched: { value: 'unobservable' } },
      'fail: Watch cannot read the chain from enough vantages.',
    ],
    [
      'chain',
      { watched: { value: 'suspect' } },
      'ok: The vantages respond to this machine too, at height 100.',
    ],
    ['chain', { watched: { unknown: 'x' } }, 'unknown: x'],
    ['chain', { head: { unknown: 'x' } }, 'unknown: x'],
    [
      'chain',
      { head: { value: null } },
      'unchecked: Too few vantages respond to this machine, which may be intended. Watch can read the chain.',
    ],
    ['agent', { agents: { value: { [birch]: 'Online' } } }, 'fail: It is not registered with SSM.'],
    [
      'agent',
      { agents: { value: { [amber]: 'ConnectionLost' } } },
      'fail: Its SSM agent is not online: ConnectionLost.',
    ],
    ['agent', { agents: { unknown: 'x' } }, 'unknown: x'],
    ['machine', { machines: { value: {} } }, 'fail: EC2 cannot find it.'],
    [
      'machine',
      { machines: { value: { [amber]: machine({ tag: null }) } } },
      'fail: It lacks the tag baton=baton, so Baton cannot fence it.',
    ],
    [
      'machine',
      { machines: { value: { [amber]: machine({ tag: 'other' }) } } },
      'fail: It lacks the tag baton=baton, so Baton cannot fence it.',
    ],
    [
      'machine',
      { machines: { value: { [amber]: machine({ state: 'stopped' }) } } },
      'warn: It is stopped.',
    ],
    [
      'machine',
      { machines: { value: { [amber]: machine({ hibernates: true }) } } },
      'fail: Hibernation is enabled: the guard will not start, and a power-off proves nothing.',
    ],
    ['machine', { machines: { unknown: 'x' } }, 'unknown: x'],
  ])('%s with %o', (check, options, expected) => {
    expect(about(check, options)[0]).toBe(expected);
  });
  test('with a KMS key, checks that it is the right key and who may sign with it', () => {
    const key = { spec: 'ECC_NIST_EDWARDS25519', usage: 'SIGN_VERIFY', publicKey: 'AAAA' };
    const kmsKey = { key: { value: key }, policy: { value: {} }, publicKey: 'AAAA' };
    expect(about('kms-key', { kmsKey })).toEqual([
      'ok: The key in KMS is usable and belongs to this validator.',
    ]);
    expect(about('kms-signers', { kmsKey })[0]).toMatch(
      /^warn: Its key policy does not deny kms:Sign to all but the nodes/,
    );
    expect(about('kms-key', {})).toEqual([]);
  });
  test('an unreachable SSM agent fails only if the policy accepts its proof', () => {
    const config = makeConfig({ policy: { approvers: ['role/a'], evidence: ['relinquished'] } });
    expect(about('agent', { agents: { value: {} } }, config)).toEqual([
      'warn: It is not registered with SSM.',
      'warn: It is not registered with SSM.',
    ]);
  });
  test('EC2 is not queried for bare metal, and a machine without a power fence is reported as such', () => {
    const config = makeConfig((options) => {
      const [first = {}] = options['nodes'] as Record<string, unknown>[];
      options['nodes'] = [
        { ...first, power: false },
        { name: 'cedar', id: cedar, principal: 'arn:aws:iam::123456789012:role/cedar' },
      ];
    });
    expect(about('machine', {}, config)).toEqual(['ok: Running, and tagged.']);
    expect(about('agent', {}, config)).toEqual([
      'ok: Its SSM agent is online.',
      'fail: It is not registered with SSM.',
    ]);
  });
  test('Slack is reported as not checked if an approver uses it', () => {
    const config = makeConfig({ policy: { approvers: ['slack/T01/U01/robin', 'role/a'] } });
    expect(about('slack', {}, config)).toEqual([
      'unchecked: Only the stack’s functions may read the Slack token. If you use Slack, test it with a drill.',
    ]);
    expect(about('slack', {})).toEqual([]);
  });
});

test('the low concurrency limit of a new account, and a half-done upgrade, are warnings', () => {
  expect(checkStack('concurrency', { concurrency: { value: 10 } })).toMatch(
    /^warn: Lambda’s concurrency limit in this Region is only 10, /,
  );
  expect(
    checkStack('schedules', {
      schedules: { value: [{ name: 'baton-CanarySchedule-1', state: 'ENABLED' }] },
    }),
  ).toMatch(/^warn: An upgrade is half done/);
});
