import { EC2Client } from '@aws-sdk/client-ec2';
import { describe, expect, test } from 'vitest';
import { amber, birch } from '../../../test/support/core.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Power } from './power.ts';

const powerWith = (answer: FakeResponse) => {
  const { sent, options } = createWire(() => answer);
  return { sent, power: new Power({ client: new EC2Client(options) }) };
};

interface Machine {
  readonly id: string;
  readonly state?: string;
}
const machine = ({ id, state }: Machine): string =>
  `<item><instanceId>${id}</instanceId>${state === undefined ? '' : `<instanceState><name>${state}</name></instanceState>`}</item>`;
const describeResponse = (...reservations: Machine[][]): string => {
  const items = reservations.map(
    (machines) => `<item><instancesSet>${machines.map(machine).join('')}</instancesSet></item>`,
  );
  return `<DescribeInstancesResponse><reservationSet>${items.join('')}</reservationSet></DescribeInstancesResponse>`;
};

/** EC2's response to StopInstances for running instances. */
const stopResponse = (...machines: Machine[]): string => {
  const items = machines.map(
    ({ id, state = '' }) =>
      `<item><instanceId>${id}</instanceId><previousState><name>running</name></previousState><currentState><name>${state}</name></currentState></item>`,
  );
  return `<StopInstancesResponse><instancesSet>${items.join('')}</instancesSet></StopInstancesResponse>`;
};

describe('off', () => {
  test('is one request for exactly this instance that skips the OS shutdown', async () => {
    const { sent, power } = powerWith(stopResponse({ id: amber, state: 'stopping' }));
    const signal = someSignal();
    expect(await power.off(amber, signal)).toEqual({
      previous: 'running',
      current: 'stopping',
      wasRetried: false,
    });
    expect(sent).toEqual([
      {
        action: 'StopInstances',
        input: { 'InstanceId.1': amber, Force: 'true', SkipOsShutdown: 'true' },
        signal,
      },
    ]);
  });
  test.each<[string, FakeResponse]>([
    ['of another machine', stopResponse({ id: birch, state: 'stopped' })],
    [
      'that names it twice',
      stopResponse({ id: amber, state: 'stopped' }, { id: amber, state: 'stopped' }),
    ],
    ['without a machine', '<StopInstancesResponse/>'],
  ])('returns an unknown state for a response %s', async (_, answer) => {
    expect(await powerWith(answer).power.off(amber)).toMatchObject({
      previous: 'unknown',
      current: 'unknown',
    });
  });
  test('that EC2 refuses is reported with the instance, the reason and the command to run', async () => {
    await expect(
      powerWith(new Refusal('IncorrectInstanceState')).power.off(amber),
    ).rejects.toMatchObject({
      code: 'PowerFailed',
      message: wording(amber, 'IncorrectInstanceState'),
      fix: `aws ec2 stop-instances --force --instance-ids ${amber}`,
      cause: { name: 'IncorrectInstanceState' },
    });
  });
});

describe('the state', () => {
  test('is queried for exactly this instance', async () => {
    const { sent, power } = powerWith(describeResponse([{ id: amber, state: 'running' }]));
    const signal = someSignal();
    await power.state(amber, signal);
    expect(sent).toEqual([
      { action: 'DescribeInstances', input: { 'InstanceId.1': amber }, signal },
    ]);
  });
  test.each(['running', 'stopping', 'shutting-down', 'stopped', 'terminated'])(
    '%s is passed through from EC2',
    async (state) => {
      expect(await powerWith(describeResponse([{ id: amber, state }])).power.state(amber)).toBe(
        state,
      );
    },
  );
  test('is found among other instances', async () => {
    const { power } = powerWith(
      describeResponse([{ id: birch, state: 'stopped' }], [], [{ id: amber, state: 'running' }]),
    );
    expect(await power.state(amber)).toBe('running');
    const answer = describeResponse([{ id: amber, state: 'running' }]).replace(
      '<item>',
      '<item><reservationId>r-1</reservationId></item><item>',
    );
    expect(await powerWith(answer).power.state(amber)).toBe('running');
  });
  test('includes the details that show whether memory was preserved', async () => {
    const more =
      '<hibernationOptions><configured>true</configured></hibernationOptions><instanceLifecycle>spot</instanceLifecycle>' +
      '<stateReason><code>Client.UserInitiatedHibernate</code><message>m</message></stateReason></item>';
    const answer = describeResponse([{ id: amber, state: 'stopped' }]).replace('</item>', more);
    expect(await powerWith(answer).power.describe(amber)).toEqual({
      state: 'stopped',
      hibernates: true,
      reason: 'Client.UserInitiatedHibernate',
      spot: true,
    });
    const plain = { state: 'stopped', hibernates: false, reason: '', spot: false };
    expect(
      await powerWith(describeResponse([{ id: amber, state: 'stopped' }])).power.describe(amber),
    ).toEqual(plain);
  });
  test.each<[string, FakeResponse]>([
    ['another machine that is stopped', describeResponse([{ id: birch, state: 'stopped' }])],
    [
      'the machine shown twice',
      describeResponse([{ id: amber, state: 'stopped' }], [{ id: amber, state: 'stopped' }]),
    ],
    ['a machine without a state', describeResponse([{ id: amber }])],
    [
      'a reservation without machines',
      '<DescribeInstancesResponse><reservationSet><item/></reservationSet></DescribeInstancesResponse>',
    ],
    ['no reservation', '<DescribeInstancesResponse/>'],
    ['a refusal', new Refusal('InvalidInstanceID.NotFound')],
    ['no answer', new Error('socket hang up')],
  ])('%s is unknown', async (_, answer) => {
    expect(await powerWith(answer).power.state(amber)).toBe('unknown');
  });
});

const unprotected =
  '<DescribeInstanceAttributeResponse><disableApiStop><value>false</value></disableApiStop></DescribeInstanceAttributeResponse>';

describe('the test', () => {
  const testWith = (
    dry: FakeResponse,
    answer: FakeResponse = describeResponse([{ id: amber, state: 'running' }]),
  ) => {
    const others: Record<string, FakeResponse> = {
      StopInstances: dry,
      DescribeInstanceAttribute: unprotected,
    };
    const { sent, options } = createWire(({ action }) => others[action] ?? answer);
    return { sent, tested: new Power({ client: new EC2Client(options) }).test(amber) };
  };
  test('is a dry run of the same request, plus a state query', async () => {
    const { sent, tested } = testWith(new Refusal('DryRunOperation'));
    expect(await tested).toMatchObject({
      works: true,
      code: 'works',
      how: wording(),
    });
    expect(sent.map(({ action, input }) => [action, input])).toEqual([
      [
        'StopInstances',
        { 'InstanceId.1': amber, Force: 'true', SkipOsShutdown: 'true', DryRun: 'true' },
      ],
      ['DescribeInstances', { 'InstanceId.1': amber }],
      ['DescribeInstanceAttribute', { InstanceId: amber, Attribute: 'disableApiStop' }],
    ]);
  });
  test.each<[string, string, FakeResponse]>([
    ['a right that is missing', 'PowerNotAllowed', new Refusal('UnauthorizedOperation')],
    ['a machine that is gone', 'PowerUnreachable', new Refusal('InvalidInstanceID.NotFound')],
    ['a service that is away', 'PowerUnreachable', new Refusal('InternalError')],
    ['an order that was taken as if it were meant', 'PowerUnreachable', '<StopInstancesResponse/>'],
  ])('%s is a failure', async (_, code, dry) => {
    expect(await testWith(dry).tested).toMatchObject({ works: false, code });
  });
  test.each<[string, FakeResponse, string[]]>([
    ['a missing permission', new Refusal('UnauthorizedOperation'), [amber]],
    ['an accepted dry run', '<StopInstancesResponse/>', [amber]],
    ['a long error briefly', new Refusal('E'.repeat(101)), ['E'.repeat(100)]],
    ['a missing instance', new Refusal('DryRunOperation'), [amber]],
  ])('explains %s', async (_, dry, data) => {
    expect((await testWith(dry, describeResponse()).tested).how).toEqual(wording(...data));
  });
  test('does not warn of other tags', async () => {
    const response = describeResponse([{ id: amber, state: 'running' }]).replace(
      '</item>',
      '<tagSet><item><key>baton</key><value>baton</value></item></tagSet></item>',
    );
    const { how } = await testWith(new Refusal('DryRunOperation'), response).tested;
    const untagged = describeResponse([{ id: amber, state: 'running' }]);
    expect(how).toBe((await testWith(new Refusal('DryRunOperation'), untagged).tested).how);
  });
  test('warns of an Auto Scaling group', async () => {
    const tags =
      '<tagSet><item><key>baton</key><value>baton</value></item><item><key>aws:autoscaling:groupName</key><value>nodes</value></item></tagSet>';
    const answer = describeResponse([{ id: amber, state: 'running' }]).replace(
      '</item>',
      `${tags}</item>`,
    );
    expect(await testWith(new Refusal('DryRunOperation'), answer).tested).toMatchObject({
      works: true,
      code: 'works',
      how: wording(),
    });
  });
  test('an instance that EC2 would not stop is a failure', async () => {
    const answer = describeResponse([{ id: amber, state: 'running' }]).replace(
      '</item>',
      '<rootDeviceType>instance-store</rootDeviceType></item>',
    );
    expect(await testWith(new Refusal('DryRunOperation'), answer).tested).toMatchObject({
      works: false,
      code: 'PowerUnusable',
    });
  });
  test('an instance without a state is a failure, even if the dry run passes', async () => {
    expect(await testWith(new Refusal('DryRunOperation'), describeResponse()).tested).toMatchObject(
      {
        works: false,
        code: 'PowerUnusable',
      },
    );
  });
});

describe('on', () => {
  const command = `aws ec2 start-instances --instance-ids ${amber}`;
  test('is one request for exactly this instance', async () => {
    const { sent, power } = powerWith('<StartInstancesResponse/>');
    const signal = someSignal();
    await power.on(amber, signal);
    expect(sent).toEqual([{ action: 'StartInstances', input: { 'InstanceId.1': amber }, signal }]);
  });
  test.each([
    ['IncorrectInstanceState', undefined, [command]],
    ['UnauthorizedOperation', undefined, [command]],
    [
      'UnauthorizedOperation',
      { region: 'eu-west-1' },
      ['reach.yaml', `${command} --region eu-west-1`],
    ],
  ])('that gets %s at the site %j is reported with the next step', async (name, site, data) => {
    await expect(
      powerWith(new Refusal(name)).power.on(amber, undefined, site),
    ).rejects.toMatchObject({
      code: 'PowerFailed',
      message: wording(amber, name),
      fix: wording(...data),
      cause: { name },
    });
  });
});

test('a failed state query is logged', async () => {
  const failures = captureFailures();
  await powerWith(new Error('socket hang up')).power.state(amber);
  expect(failures).toEqual([{ action: `Describing ${amber}`, error: 'Error: socket hang up' }]);
});
