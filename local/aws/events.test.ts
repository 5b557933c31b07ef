import { describe, expect, test } from 'vitest';
import { loadDeployment } from '../deployment.ts';
import { templateFile } from '../../infra/build/built.ts';
import { alarmEvent, endEvent, matches, findTargets } from './events.ts';

const deployment = loadDeployment(templateFile, {});
const event = (alarm: string) =>
  alarmEvent({
    id: 'e-1',
    alarm,
    region: 'us-east-1',
    account: '123456789012',
    at: '2026-11-25T04:00:00Z',
    reason: 'Threshold crossed.',
  });

describe('an alarm’s event', () => {
  test('goes to start-on-alarm when the alarm is named for a validator', () => {
    expect(findTargets(deployment, event('baton-failover-hub-1'))).toEqual([
      'baton-start-on-alarm',
    ]);
  });
  test.each(['baton-WatcherSilent', 'failover-hub-1', 'other-failover-hub-1'])(
    'is not routed if the alarm is named %s',
    (alarm) => {
      expect(findTargets(deployment, event(alarm))).toEqual([]);
    },
  );
  test('is not routed when the alarm returns to OK', () => {
    const well = structuredClone(event('baton-failover-hub-1')) as {
      detail: { state: { value: string } };
    };
    well.detail.state.value = 'OK';
    expect(findTargets(deployment, well as never)).toEqual([]);
  });
});

describe('the end of an execution', () => {
  const withSlack = loadDeployment(templateFile, { SlackEnabled: 'true' });
  const machine = 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover';
  const end = (status: string, stateMachineArn = machine) =>
    endEvent({
      id: 'e-1',
      region: 'us-east-1',
      account: '123456789012',
      at: '2026-11-25T04:00:00Z',
      detail: { executionArn: 'arn:x', stateMachineArn, name: 'hub-1.t1.e', status },
    });
  test.each(['SUCCEEDED', 'FAILED', 'TIMED_OUT', 'ABORTED'])(
    '%s goes to announce, if Slack is enabled',
    (status) => {
      expect([findTargets(withSlack, end(status)), findTargets(deployment, end(status))]).toEqual([
        ['baton-announce'],
        [],
      ]);
    },
  );
  test('is not routed while it runs, or for another state machine', () => {
    expect([
      findTargets(withSlack, end('RUNNING')),
      findTargets(withSlack, end('FAILED', `${machine}-2`)),
    ]).toEqual([[], []]);
  });
});

test('an unsupported pattern is rejected, not ignored', () => {
  expect(() => matches({ a: [{ suffix: 'x' }] }, { a: 'x' })).toThrow(
    'the pattern {"suffix":"x"} is not known here',
  );
  expect(matches({ a: { b: ['x'] } }, { a: 'x' })).toBe(false);
});
