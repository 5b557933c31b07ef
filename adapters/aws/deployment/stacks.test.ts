import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { describe, expect, test } from 'vitest';
import { captureFailures } from '../../../test/support/failure-log.ts';
import { SkippingClock } from '../../../test/support/skipping-clock.ts';
import { createWire } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Stacks } from './stacks.ts';

const awsError = (name: string, message = '') => Object.assign(new Error(message), { name });

/** Responds to commands, because the wire's XML errors lack the message that Stacks reads. */
const stacksWith = (...responses: object[]) => {
  const sent: unknown[] = [];
  const client = new CloudFormationClient(createWire(() => new Error('unreachable')).options);
  const send = async (command: { input: object }) => {
    sent.push([command.constructor.name.replace('Command', ''), command.input]);
    const response = responses.shift() ?? awsError('AccessDenied', 'unexpected request');
    if (response instanceof Error) throw response;
    return response;
  };
  const clock = new SkippingClock();
  return { sent, clock, stacks: new Stacks(Object.assign(client, { send }), clock) };
};
const repeat = (count: number, response: object) => Array<object>(count).fill(response);
const inStatus = (StackStatus: string, more: object = {}) => ({
  Stacks: [{ StackStatus, ...more }],
});
const missing = awsError('ValidationError', 'Stack with id prod does not exist');
const throttled = awsError('Throttling', 'Rate exceeded');
const created = inStatus('CREATE_COMPLETE');
const updating = inStatus('UPDATE_IN_PROGRESS');
const updated = inStatus('UPDATE_COMPLETE');

const Parameters = [
  { ParameterKey: 'Shards', ParameterValue: '2' },
  { ParameterKey: 'Canaries', ParameterValue: 'hub-1' },
];
const parameters = { Shards: '2', Canaries: 'hub-1' };
const template = { TemplateBody: 'Resources: {}', Parameters };
const deploy = (stacks: Stacks) => stacks.deploy('prod', template.TemplateBody, parameters);
const request = (action: string, input: object = {}) => [action, { StackName: 'prod', ...input }];
const read = request('DescribeStacks');
const create = request('CreateStack', { ...template, Capabilities: ['CAPABILITY_NAMED_IAM'] });
const update = (input: object) =>
  request('UpdateStack', {
    ...input,
    Capabilities: ['CAPABILITY_NAMED_IAM', 'CAPABILITY_AUTO_EXPAND'],
  });
const setupFailed = (...data: string[]) => ({
  code: 'SetupFailed',
  message: wording('prod', ...data),
  fix: expect.stringContaining(
    'describe-stack-events --stack-name prod --region us-east-1',
  ) as unknown,
});

describe('reading a stack', () => {
  test('returns its status, parameters and outputs', async () => {
    const Outputs = [{ OutputKey: 'Table', OutputValue: 'baton' }];
    const { sent, stacks } = stacksWith(inStatus('CREATE_COMPLETE', { Parameters, Outputs }));
    expect(await stacks.read('prod')).toEqual({
      status: 'CREATE_COMPLETE',
      parameters,
      outputs: { Table: 'baton' },
    });
    expect(sent).toEqual([read]);
  });
  test('returns nothing if it does not exist', async () => {
    expect(await stacksWith(missing).stacks.read('prod')).toBeUndefined();
  });
  test('waits through throttling for an operation in progress', async () => {
    const { stacks } = stacksWith(throttled, updating, throttled, updating, updated);
    expect(await stacks.read('prod')).toStrictEqual({
      status: 'UPDATE_COMPLETE',
      parameters: {},
      outputs: {},
    });
  });
  test.each([
    ['ValidationError', 'Member must satisfy regular expression pattern'],
    ['AccessDenied', 'The role does not exist'],
  ])('does not mistake %s "%s" for a missing stack', async (name, message) => {
    const error = awsError(name, message);
    await expect(stacksWith(error).stacks.read('prod')).rejects.toBe(error);
  });
  test('gives up after a minute of failed requests', async () => {
    const { sent, clock, stacks } = stacksWith(...repeat(40, throttled));
    await expect(stacks.read('prod')).rejects.toBe(throttled);
    expect([sent.length, clock.monotonicMs()]).toEqual([31, 60_000]);
  });
  test('gives up on an operation after half an hour', async () => {
    const { clock, stacks } = stacksWith(...repeat(1_000, updating));
    await expect(stacks.read('prod')).rejects.toMatchObject(setupFailed());
    expect(clock.monotonicMs()).toBe(1_800_000);
  });
});

describe('deploying', () => {
  test('creates a missing stack and waits for it', async () => {
    const { sent, stacks } = stacksWith(missing, {}, inStatus('CREATE_IN_PROGRESS'), created);
    await deploy(stacks);
    expect(sent).toEqual([read, create, read, read]);
  });
  test.each(['CREATE_COMPLETE', 'UPDATE_ROLLBACK_COMPLETE'])(
    'updates a stack in %s',
    async (status) => {
      const { sent, stacks } = stacksWith(inStatus(status), {}, updating, updated);
      await deploy(stacks);
      expect(sent).toEqual([read, update(template), read, read]);
    },
  );
  test.each(['ROLLBACK_COMPLETE', 'ROLLBACK_FAILED', 'CREATE_FAILED', 'DELETE_FAILED'])(
    'replaces a stack in %s',
    async (status) => {
      const { sent, stacks } = stacksWith(...repeat(2, inStatus(status)), {}, missing, {}, created);
      await deploy(stacks);
      expect(sent).toEqual([read, read, request('DeleteStack'), read, create, read]);
    },
  );
  test('succeeds if nothing has changed', async () => {
    const unchanged = awsError('ValidationError', 'No updates are to be performed.');
    const { sent, stacks } = stacksWith(created, unchanged);
    await deploy(stacks);
    expect(sent).toEqual([read, update(template)]);
  });
  test('fails if the template is rejected', async () => {
    const error = awsError('ValidationError', 'Template format error');
    await expect(deploy(stacksWith(created, error).stacks)).rejects.toBe(error);
  });
});

describe('setting a parameter', () => {
  test('keeps the template and the other parameters', async () => {
    const { sent, stacks } = stacksWith(inStatus('CREATE_COMPLETE', { Parameters }), {}, updated);
    await stacks.setParameter('prod', 'Shards', '3');
    const changed = [
      { ParameterKey: 'Shards', ParameterValue: '3' },
      { ParameterKey: 'Canaries', UsePreviousValue: true },
    ];
    expect(sent).toEqual([read, update({ UsePreviousTemplate: true, Parameters: changed }), read]);
  });
  test('fails if the stack does not exist', async () => {
    const { stacks } = stacksWith(missing, missing);
    await expect(stacks.setParameter('prod', 'Shards', '3')).rejects.toBe(missing);
  });
});

describe('deleting a stack', () => {
  test('waits until it is gone', async () => {
    const { sent, stacks } = stacksWith(created, {}, inStatus('DELETE_IN_PROGRESS'), missing);
    await stacks.delete('prod');
    expect(sent).toEqual([read, request('DeleteStack'), read, read]);
  });
  test('does nothing if it is already gone', async () => {
    const { sent, stacks } = stacksWith(missing);
    await stacks.delete('prod');
    expect(sent).toEqual([read]);
  });
});

describe('a failed operation', () => {
  const event = (LogicalResourceId: string, ResourceStatus?: string, reason?: string) => ({
    LogicalResourceId,
    ResourceStatus,
    ResourceStatusReason: reason,
  });

  test('names the resource that failed, not those cancelled because of it', async () => {
    const StackEvents = [
      event('prod', 'ROLLBACK_COMPLETE'),
      event('Hook'),
      event('Topic', 'CREATE_FAILED', 'Resource creation cancelled'),
      event('Table', 'CREATE_FAILED', 'baton already exists'),
    ];
    const { sent, stacks } = stacksWith(missing, {}, inStatus('ROLLBACK_COMPLETE'), throttled, {
      StackEvents,
    });
    await expect(deploy(stacks)).rejects.toMatchObject(
      setupFailed('ROLLBACK_COMPLETE', 'Table: baton already exists'),
    );
    expect(sent).toEqual([read, create, read, ...repeat(2, request('DescribeStackEvents'))]);
  });
  test('names a resource that failed without a reason', async () => {
    const events = { StackEvents: [event('Table', 'UPDATE_FAILED')] };
    const { stacks } = stacksWith(created, {}, inStatus('UPDATE_ROLLBACK_COMPLETE'), events);
    await expect(deploy(stacks)).rejects.toMatchObject(
      setupFailed('UPDATE_ROLLBACK_COMPLETE', 'Table: UPDATE_FAILED'),
    );
  });
  test.each(['CREATE', 'UPDATE', 'DELETE'])(
    'ignores a failure before the last %s',
    async (operation) => {
      const StackEvents = [
        event('prod', `${operation}_IN_PROGRESS`),
        event('Table', 'UPDATE_FAILED', 'an old reason'),
      ];
      const { stacks } = stacksWith(created, {}, inStatus(`${operation}_FAILED`), { StackEvents });
      await expect(deploy(stacks)).rejects.toMatchObject(setupFailed(`${operation}_FAILED`));
    },
  );
  test('names the first failure, on a later page than those of the rollback', async () => {
    const rollback = [
      event('Role', 'DELETE_FAILED', 'in use'),
      event('Role', 'DELETE_IN_PROGRESS'),
    ];
    const creation = [
      event('Table', 'CREATE_FAILED', 'baton already exists'),
      event('Topic', 'CREATE_FAILED', 'Resource creation cancelled'),
      event('Hook'),
    ];
    const pages = [{ StackEvents: rollback, NextToken: 'next' }, { StackEvents: creation }];
    const { sent, stacks } = stacksWith(missing, {}, inStatus('ROLLBACK_FAILED'), ...pages);
    await expect(deploy(stacks)).rejects.toMatchObject(
      setupFailed('ROLLBACK_FAILED', 'Table: baton already exists'),
    );
    expect(sent.at(-1)).toEqual(request('DescribeStackEvents', { NextToken: 'next' }));
  });
  test('reads at most 15 pages of events', async () => {
    const pages = repeat(20, { NextToken: 'next' });
    const { sent, stacks } = stacksWith(missing, {}, inStatus('ROLLBACK_FAILED'), ...pages);
    await expect(deploy(stacks)).rejects.toMatchObject(setupFailed('ROLLBACK_FAILED'));
    expect(sent.slice(3)).toHaveLength(15);
  });
  test('says so if the stack was deleted in the meantime', async () => {
    const { stacks } = stacksWith(missing, {}, missing, missing);
    await expect(deploy(stacks)).rejects.toMatchObject(setupFailed());
  });
  test('reports only the status if the events cannot be read', async () => {
    const failures = captureFailures();
    const { stacks } = stacksWith(created, {}, inStatus('DELETE_FAILED'), awsError('AccessDenied'));
    await expect(stacks.delete('prod')).rejects.toMatchObject(setupFailed('DELETE_FAILED'));
    expect(failures).toEqual([{ action: wording(), error: 'AccessDenied' }]);
  });
});
