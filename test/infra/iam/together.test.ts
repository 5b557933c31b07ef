import { describe, expect, test } from 'vitest';
import { ask, type Question, type Who } from './ask.ts';
import * as names from './denied/names.ts';
import { openSecret } from './questions.ts';

/** Policies as their holders have them: beside those that AWS manages, and beside each other. */

const { home } = names.stacks;
type Step = Omit<Question, 'who'>;
const step = (action: string, resource: string, context = {}): Step => ({
  action,
  resource,
  context,
});
const secrets = [
  names.slackParameter,
  `${names.slackParameter}.moving`,
  names.relayParameter,
  names.powerParameter,
];
const onSecrets = (...actions: string[]): Step[] =>
  actions.flatMap((action) => secrets.map((one) => step(`ssm:${action}`, one)));

/** Any one of its steps gives a power. */
const powers: Record<string, Step[]> = {
  request: [step('execute-api:Invoke', names.requests)],
  answer: [step('execute-api:Invoke', names.answers)],
  'start in any name': [
    step('states:StartExecution', names.stateMachine),
    step('lambda:InvokeFunction', names.functionArn('take-request')),
  ],
  'answer in any name': [step('lambda:InvokeFunction', names.functionArn('answer'))],
  publish: [step('sns:Publish', names.topic)],
  'read an open secret': onSecrets('GetParameter', 'GetParameters', 'GetParameterHistory'),
  'read a locked secret': [openSecret(home)],
  'write a secret': onSecrets('PutParameter', 'DeleteParameter'),
  'open a key': [step('kms:Decrypt', names.custody, names.vaulted)],
};

const may = async (who: Who, one: Step) => (await ask(home, { who, ...one })).allowed;

const powersOf = async (who: Who): Promise<string[]> => {
  const held = [];
  for (const [power, steps] of Object.entries(powers)) {
    if ((await Promise.all(steps.map((one) => may(who, one)))).includes(true)) held.push(power);
  }
  return held;
};

const holding = (...policies: string[]): Who => ({
  policy: policies.join('+'),
  name: 'somebody',
  tags: { 'baton-node': 'i-0a11ce0000000001', 'baton-validator': 'hub-1' },
});

describe('a machine', { timeout: 60_000 }, () => {
  const core = 'AmazonSSMManagedInstanceCore';
  const agent = 'CloudWatchAgentServerPolicy';

  test.each([agent, 'AmazonEC2RoleforSSM', 'AmazonSSMReadOnlyAccess', 'AmazonSSMFullAccess'])(
    'that is a node gains nothing by %s',
    async (more) => {
      expect(
        await powersOf(holding('NodePolicy', 'GateNodePolicy', 'SigningNodePolicy', core, more)),
      ).toEqual([]);
    },
  );

  test('that is no node reads open secrets, and no locked one', async () => {
    expect(await powersOf(holding(core))).toEqual(['read an open secret']);
  });

  test('that is a node keeps its own parameters and metrics', async () => {
    const node = holding('NodePolicy', core, agent, 'AmazonSSMReadOnlyAccess');
    const path = (to: string) => names.slackParameter.replace('/baton/slack', to);
    expect(await may(node, step('ssm:GetParameter', path('/gaiad/peers')))).toBe(true);
    expect(await may(node, step('ssm:GetParametersByPath', path('/gaiad')))).toBe(true);
    expect(await may(node, step('ssm:GetParametersByPath', path('/baton')))).toBe(false);
    expect(
      await may(
        node,
        step('cloudwatch:PutMetricData', names.metrics, { 'cloudwatch:namespace': 'CWAgent' }),
      ),
    ).toBe(true);
  });
});

describe('a person', { timeout: 60_000 }, () => {
  const own: Record<string, string[]> = {
    RequesterPolicy: ['request'],
    ApproverPolicy: ['answer'],
    CustodianPolicy: [],
    'DeployerPolicy+DeployerServicesPolicy': [],
  };
  const all = Object.keys(own);

  test.each(
    all.flatMap((one) =>
      ['DoctorPolicy', 'ReadOnlyAccess', 'PowerUserAccess'].map((more) => [one, more]),
    ),
  )('with %s and %s has the powers of the first', async (one, more) => {
    expect(await powersOf(holding(one, more))).toEqual(own[one]);
  });

  test.each(all.flatMap((one, index) => all.slice(index + 1).map((other) => [one, other])))(
    'with %s and %s in one role has neither',
    async (one, other) => {
      expect(await powersOf(holding(one, other))).toEqual([]);
    },
  );

  test('who administers the account cannot publish or decrypt without changing a policy', async () => {
    expect(await powersOf({ admin: 'administrator' })).toEqual([
      'request',
      'answer',
      'start in any name',
      'answer in any name',
      'read an open secret',
      'write a secret',
    ]);
    expect(
      await may({ admin: 'administrator' }, { ...openSecret(home), action: 'kms:Encrypt' }),
    ).toBe(true);
  });
});

test(
  'each power lies with these roles of the stack, and no others',
  { timeout: 60_000 },
  async () => {
    const holders: Record<string, string[]> = {};
    for (const role of Object.keys(home.roleArn).sort()) {
      for (const power of await powersOf({ role })) {
        (holders[power] ??= []).push(role.replace(/Role$/, ''));
      }
    }
    const readers = ['Announce', 'Fence', 'FenceTest', 'Relay', 'RequestApproval', 'Slack'];
    expect(holders).toEqual({
      request: ['Requester'],
      answer: ['Approver'],
      'start in any name': ['Drill', 'StartOnAlarm', 'TakeRequest', 'Watch'],
      publish:
        'AlertTest Answer Conclude Failover RequestApproval Slack StartOnAlarm Survey TakeRequest Watch'.split(
          ' ',
        ),
      'read an open secret': readers,
      'read a locked secret': readers,
    });
  },
);
