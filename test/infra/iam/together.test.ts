import { describe, expect, test } from 'vitest';
import { evaluateAccess, type Identity } from './ask.ts';
import { call, type Call } from './denied/calls.ts';
import * as names from './denied/names.ts';
import { openSecret } from './requests.ts';

/** Evaluates policies in combination: with AWS managed policies, and with each other. */

const { home } = names.stacks;
const secrets = [
  names.slackParameter,
  `${names.slackParameter}.moving`,
  names.relayParameter,
  names.powerParameter,
];
const onSecrets = (...actions: string[]): Call[] =>
  actions.flatMap((action) => secrets.map((secret) => call(`ssm:${action}`, secret)));

/** A caller has a power if any one of its calls is allowed. */
const powers: Record<string, Call[]> = {
  request: [call('execute-api:Invoke', names.requests)],
  answer: [call('execute-api:Invoke', names.answers)],
  'start in any name': [
    call('states:StartExecution', names.stateMachine),
    call('lambda:InvokeFunction', names.functionArn('take-request')),
  ],
  'answer in any name': [call('lambda:InvokeFunction', names.functionArn('answer'))],
  publish: [call('sns:Publish', names.topic)],
  'read an open secret': onSecrets('GetParameter', 'GetParameters', 'GetParameterHistory'),
  'read a locked secret': [openSecret(home)],
  'write a secret': onSecrets('PutParameter', 'DeleteParameter'),
  'open a key': [call('kms:Decrypt', names.custody, names.vaulted)],
};

const isAllowed = async (identity: Identity, call: Call) =>
  (await evaluateAccess(home, { who: identity, ...call })).allowed;

const listPowers = async (identity: Identity): Promise<string[]> => {
  const held = [];
  for (const [power, calls] of Object.entries(powers)) {
    if ((await Promise.all(calls.map((call) => isAllowed(identity, call)))).includes(true))
      held.push(power);
  }
  return held;
};

const holding = (...policies: string[]): Identity => ({
  policy: policies.join('+'),
  name: 'somebody',
  tags: { 'baton-node': 'i-0a11ce0000000001', 'baton-validator': 'hub-1' },
});

describe('a machine', () => {
  const core = 'AmazonSSMManagedInstanceCore';
  const agent = 'CloudWatchAgentServerPolicy';

  test.each([agent, 'AmazonEC2RoleforSSM', 'AmazonSSMReadOnlyAccess', 'AmazonSSMFullAccess'])(
    'that is a node gains nothing from %s',
    async (more) => {
      expect(
        await listPowers(holding('NodePolicy', 'GateNodePolicy', 'SigningNodePolicy', core, more)),
      ).toEqual([]);
    },
  );

  test('that is not a node can read secrets under the AWS managed key, but none under SecretsKey', async () => {
    expect(await listPowers(holding(core))).toEqual(['read an open secret']);
  });

  test('that is a node keeps its own parameters and metrics', async () => {
    const node = holding('NodePolicy', core, agent, 'AmazonSSMReadOnlyAccess');
    const path = (to: string) => names.slackParameter.replace('/baton/slack', to);
    expect(await isAllowed(node, call('ssm:GetParameter', path('/gaiad/peers')))).toBe(true);
    expect(await isAllowed(node, call('ssm:GetParametersByPath', path('/gaiad')))).toBe(true);
    expect(await isAllowed(node, call('ssm:GetParametersByPath', path('/baton')))).toBe(false);
    expect(
      await isAllowed(
        node,
        call('cloudwatch:PutMetricData', names.metrics, { 'cloudwatch:namespace': 'CWAgent' }),
      ),
    ).toBe(true);
  });
});

describe('an operator', () => {
  const own: Record<string, string[]> = {
    RequesterPolicy: ['request'],
    ApproverPolicy: ['answer'],
    CustodianPolicy: [],
    'DeployerPolicy+DeployerServicesPolicy': [],
  };
  const all = Object.keys(own);

  test.each(
    all.flatMap((item) =>
      ['DoctorPolicy', 'ReadOnlyAccess', 'PowerUserAccess'].map((more) => [item, more]),
    ),
  )('with %s and %s has the powers of the first', async (item, more) => {
    expect(await listPowers(holding(item, more))).toEqual(own[item]);
  });

  test.each(all.flatMap((item, index) => all.slice(index + 1).map((other) => [item, other])))(
    'with %s and %s in one role has neither',
    async (item, other) => {
      expect(await listPowers(holding(item, other))).toEqual([]);
    },
  );

  test('who is an account administrator cannot publish or decrypt without changing a policy', async () => {
    expect(await listPowers({ admin: 'administrator' })).toEqual([
      'request',
      'answer',
      'start in any name',
      'answer in any name',
      'read an open secret',
      'write a secret',
    ]);
    expect(
      await isAllowed({ admin: 'administrator' }, { ...openSecret(home), action: 'kms:Encrypt' }),
    ).toBe(true);
  });
});

test('each power belongs to exactly these roles of the stack', async () => {
  const holders: Record<string, string[]> = {};
  for (const role of Object.keys(home.roleArn).sort()) {
    for (const power of await listPowers({ role })) {
      (holders[power] ??= []).push(role.replace(/Role$/, ''));
    }
  }
  const readers = ['Announce', 'Fence', 'FenceTest', 'Rejoin', 'Relay', 'RequestApproval', 'Slack'];
  expect(holders).toEqual({
    request: ['Requester'],
    answer: ['Approver'],
    'start in any name': ['Drill', 'SelfTest', 'StartOnAlarm', 'TakeRequest', 'Watch'],
    publish:
      'AlertTest Answer Conclude Failover RequestApproval SelfTest Slack StartOnAlarm Survey TakeRequest Watch'.split(
        ' ',
      ),
    'read an open secret': readers,
    'read a locked secret': readers,
  });
});
