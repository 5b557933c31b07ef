import { EC2Client } from '@aws-sdk/client-ec2';
import { expect, test } from 'vitest';
import { amber } from '../../../test/support/core.ts';
import { Refusal, createWire, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { DescribedInstance } from './ec2-instance.ts';
import { findStopObstacle } from './stoppable.ts';

/**
 * The checks that a dry run omits. If EC2 does not respond, the machine is not assumed to be
 * stoppable.
 */

const running: DescribedInstance = { InstanceId: amber, State: { Name: 'running' } };
const spot: DescribedInstance = {
  ...running,
  InstanceLifecycle: 'spot',
  SpotInstanceRequestId: 'sir-1',
};
const unprotected = '<R><disableApiStop><value>false</value></disableApiStop></R>';

const check = (params: DescribedInstance, answers: Record<string, FakeResponse>) => {
  const { options } = createWire(({ action }) => answers[action] ?? new Error('not asked for'));
  return findStopObstacle(new EC2Client(options), params, undefined);
};

test.each<[string, FakeResponse, string, string[]]>([
  ['a right that is missing', new Refusal('UnauthorizedOperation'), 'PowerNotAllowed', []],
  ['a service that is away', new Refusal('InternalError'), 'PowerUnreachable', ['InternalError']],
  ['an answer without the attribute', '<R/>', 'PowerUnusable', []],
])('%s leaves stop protection unknown', async (_, answer, code, data) => {
  expect(await check(running, { DescribeInstanceAttribute: answer })).toEqual({
    code,
    how: wording(...data),
  });
});

test.each<[string, DescribedInstance, FakeResponse, string]>([
  ['a right that is missing', spot, new Refusal('UnauthorizedOperation'), 'PowerNotAllowed'],
  [
    'another request',
    spot,
    '<R><spotInstanceRequestSet><item><spotInstanceRequestId>sir-2</spotInstanceRequestId></item></spotInstanceRequestSet></R>',
    'PowerUnusable',
  ],
  ['no name of a request', { ...spot, SpotInstanceRequestId: null }, '<R/>', 'PowerUnusable'],
])('%s leaves the kind of Spot instance unknown', async (_, options, answer, code) => {
  const answers = { DescribeInstanceAttribute: unprotected, DescribeSpotInstanceRequests: answer };
  expect(await check(options, answers)).toMatchObject({ code });
});

test('a plain instance can be stopped', async () => {
  expect(await check(running, { DescribeInstanceAttribute: unprotected })).toBeNull();
});

const protects = (on: boolean): string =>
  `<R><disableApiStop><value>${on}</value></disableApiStop></R>`;
const spotRequest = (type: string, interruption: string): string =>
  `<R><spotInstanceRequestSet><item><spotInstanceRequestId>sir-1</spotInstanceRequestId><type>${type}</type>` +
  `<instanceInterruptionBehavior>${interruption}</instanceInterruptionBehavior></item></spotInstanceRequestSet></R>`;

test.each<[string, DescribedInstance, string[]]>([
  ['is terminated', { ...running, State: { Name: 'terminated' } }, [amber, 'validators.yaml']],
  ['is about to be', { ...running, State: { Name: 'shutting-down' } }, [amber, 'validators.yaml']],
  ['has no disk of its own', { ...running, RootDeviceType: 'instance-store' }, [amber]],
  ['may keep its memory', { ...running, HibernationOptions: { Configured: true } }, [amber]],
])('an instance that %s is refused without further queries', async (_, options, data) => {
  expect(await check(options, {})).toEqual({ code: 'PowerUnusable', how: wording(...data) });
});

test('stop protection is refused, with the command that turns it off', async () => {
  expect(await check(running, { DescribeInstanceAttribute: protects(true) })).toEqual({
    code: 'PowerUnusable',
    how: wording(
      amber,
      'aws ec2 modify-instance-attribute',
      '--instance-id',
      '--no-disable-api-stop',
    ),
  });
});

test.each<[string, string, string | null]>([
  ['one-time', 'terminate', wording(amber)],
  ['persistent', 'hibernate', wording(amber)],
  ['persistent', 'stop', null],
])('a Spot request that is %s, with %s', async (type, interruption, how) => {
  const answers = {
    DescribeInstanceAttribute: protects(false),
    DescribeSpotInstanceRequests: spotRequest(type, interruption),
  };
  expect(await check(spot, answers)).toEqual(how === null ? null : { code: 'PowerUnusable', how });
});
