import { KMSClient } from '@aws-sdk/client-kms';
import { SSMClient } from '@aws-sdk/client-ssm';
import { describe, expect, test } from 'vitest';
import {
  createWire,
  Refusal,
  someSignal,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { StackSecrets } from './secrets.ts';

const alias = 'alias/prod-secrets';
const kmsArn = 'arn:aws:kms:us-east-1:123456789012';
const slack = '/prod/slack';
const relay = '/prod/relay';
const none = { locked: [], open: [], stranded: [] };
const listing = {
  ParameterFilters: [{ Key: 'Path', Option: 'Recursive', Values: ['/prod'] }],
  MaxResults: 50,
};
const described = { KeyMetadata: { KeyId: 'ours' } };
const written = { Version: 1 };

const open = (Name: string) => ({ Name, KeyId: 'alias/aws/ssm' });
const locked = (Name: string) => ({ Name, KeyId: alias });

/** `steps` holds the requests and, as milliseconds, the pauses between them. */
const secretsWith = (...responses: FakeResponse[]) => {
  const steps: unknown[] = [];
  const { sent, options } = createWire(({ action, input }, index) => {
    steps.push([action, input]);
    return responses[index] ?? new Error('unexpected');
  });
  const clock = { sleep: async (ms: number) => void steps.push(ms) };
  const secrets = new StackSecrets({
    ssm: new SSMClient(options),
    kms: new KMSClient(options),
    stack: 'prod',
    clock,
  });
  return { sent, steps, secrets };
};

describe('inspecting the secrets', () => {
  test('reads every page, and no value', async () => {
    const { sent, secrets } = secretsWith(
      { Parameters: [open(slack)], NextToken: 'two' },
      { NextToken: 'three' },
      { Parameters: [locked(relay)] },
    );
    const signal = someSignal();
    expect(await secrets.inspect(signal)).toEqual({ locked: [relay], open: [slack], stranded: [] });
    expect(sent).toEqual(
      [undefined, 'two', 'three'].map((NextToken) => ({
        action: 'DescribeParameters',
        input: { ...listing, NextToken },
        signal,
      })),
    );
  });
  test('ignores the stack’s other parameters', async () => {
    const names = [slack, relay, '/prod/power/amber', '/prod/vantage/hub/east'];
    const others = [
      '/prod/config',
      '/prod/slack-old',
      '/prod/old/slack',
      '/prod/power',
      '/prod/config.moving',
    ];
    const { secrets } = secretsWith({ Parameters: [...names, ...others].map(open) });
    expect(await secrets.inspect()).toEqual({ ...none, open: names });
  });
  test.each([
    [`${kmsArn}:${alias}`, 'locked'],
    [`${alias}-old`, 'open'],
    [undefined, 'open'],
  ])('finds without KMS that a secret under %s is %s', async (KeyId, status) => {
    const { secrets } = secretsWith({ Parameters: [{ Name: slack, KeyId }] });
    expect(await secrets.inspect()).toEqual({ ...none, [status]: [slack] });
  });
  test.each([
    ['ours', described, { locked: [relay, slack] }],
    [`${kmsArn}:key/ours`, described, { locked: [relay, slack] }],
    ['theirs', described, { locked: [relay], open: [slack] }],
    ['ours', {}, { locked: [relay], open: [slack] }],
  ])('compares the key id %s with the alias’s target %j', async (KeyId, key, status) => {
    const { sent, secrets } = secretsWith(
      { Parameters: [locked(relay), { Name: slack, KeyId }] },
      key,
    );
    const signal = someSignal();
    expect(await secrets.inspect(signal)).toEqual({ ...none, ...status });
    expect(sent.slice(1)).toEqual([{ action: 'DescribeKey', input: { KeyId: alias }, signal }]);
  });
  test('reports a copy only if its original is gone', async () => {
    const { secrets } = secretsWith({
      Parameters: [open(slack), locked(`${slack}.moving`), locked(`${relay}.moving`)],
    });
    expect(await secrets.inspect()).toEqual({ locked: [], open: [slack], stranded: [relay] });
  });
});

describe('locking the secrets', () => {
  const list = ['DescribeParameters', listing];
  const read = (Name: string) => [
    ['GetParameter', { Name, WithDecryption: true }],
    ['ListTagsForResource', { ResourceType: 'Parameter', ResourceId: Name }],
  ];
  const put = (Name: string, fields: object) => [
    ['PutParameter', { Name, Type: 'SecureString', KeyId: alias, ...fields }],
    350,
  ];
  const remove = (Name: string) => [['DeleteParameter', { Name }], 350];

  test('keeps a copy of each while it is deleted and created again with its own tags', async () => {
    const details = { Description: 'The bot token.', Tier: 'Advanced' };
    const Tags = [{ Key: 'team', Value: 'ops' }];
    const { steps, secrets } = secretsWith(
      { Parameters: [{ ...open(slack), ...details }, open(relay), locked('/prod/power/amber')] },
      { Parameter: { Value: 'one' } },
      { TagList: [...Tags, { Key: 'aws:cloudformation:stack-name', Value: 'prod' }] },
      { Parameter: { Value: 'two' } },
      {},
      ...[written, written, {}, {}, written, written, {}, {}],
    );
    await secrets.lock();
    expect(steps).toEqual([
      list,
      ...read(slack),
      ...read(relay),
      ...put(`${slack}.moving`, { ...details, Value: 'one', Overwrite: true }),
      ...put(`${relay}.moving`, { Value: 'two', Overwrite: true }),
      5_000,
      ...remove(slack),
      ...remove(relay),
      30_000,
      ...put(slack, { ...details, Value: 'one', Tags }),
      ...put(relay, { Value: 'two' }),
      5_000,
      ...remove(`${slack}.moving`),
      ...remove(`${relay}.moving`),
    ]);
  });
  test.each([
    ['leaves a locked secret alone', [locked(slack)], []],
    [
      'deletes a leftover copy',
      [locked(slack), locked(`${slack}.moving`)],
      remove(`${slack}.moving`),
    ],
    ['keeps the only copy of a secret', [locked(relay), locked(`${slack}.moving`)], []],
    ['does not copy a copy', [open(`${slack}.moving`)], []],
    [
      'does not mistake a longer name for a copy',
      [locked('/prod/power/a'), locked('/prod/power/a-backup')],
      [],
    ],
  ])('%s', async (_, Parameters, writes) => {
    const { steps, secrets } = secretsWith({ Parameters }, {});
    await secrets.lock();
    expect(steps).toEqual([list, ...writes]);
  });
  test('deletes nothing if SSM returns no value to copy', async () => {
    const { sent, secrets } = secretsWith(
      { Parameters: [open(slack)] },
      {},
      { TagList: [] },
      new Refusal('ValidationException'),
    );
    await expect(secrets.lock()).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(sent.map(({ action }) => action)).not.toContain('DeleteParameter');
  });

  const calls: [string, FakeResponse][] = [
    ['ssm:DescribeParameters', { Parameters: [{ Name: slack, KeyId: 'theirs' }] }],
    [`kms:DescribeKey ${alias}`, described],
    [`ssm:GetParameter ${slack}`, { Parameter: { Value: 'hunter2' } }],
    [`ssm:ListTagsForResource ${slack}`, { TagList: [] }],
    [`ssm:PutParameter ${slack}.moving`, written],
    [`ssm:DeleteParameter ${slack}`, {}],
    [`ssm:PutParameter ${slack}`, written],
    [`ssm:DeleteParameter ${slack}.moving`, {}],
  ];
  test.each(calls.map(([operation], index) => [operation, index] as const))(
    'stops if %s fails, without quoting the message from AWS',
    async (operation, index) => {
      const { sent, secrets } = secretsWith(
        ...calls.slice(0, index).map(([, response]) => response),
        new Refusal('ValidationException', { message: 'hunter2 is invalid' }),
      );
      const failure = await secrets.lock().catch((error: unknown) => error);
      expect(String(failure)).not.toContain('hunter2');
      expect(failure).toMatchObject({
        code: 'CommandFailed',
        message: wording(...operation.split(' '), 'ValidationException'),
        cause: { name: 'ValidationException' },
        fix: expect.stringContaining('baton lock-secrets') as unknown,
      });
      expect(sent).toHaveLength(index + 1);
    },
  );
});
