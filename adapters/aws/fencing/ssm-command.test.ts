import { SSMClient } from '@aws-sdk/client-ssm';
import { describe, expect, test } from 'vitest';
import { amber, birch, t, v } from '../../../test/support/core.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
  type Sent,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Command } from './ssm-command.ts';

const nonce = 'a'.repeat(32);
const comment = `baton ${nonce}`;
const send = { node: amber, validator: v, term: t(2), nonce };
const id = '11111111-2222-3333-4444-555555555555';
const lost = new Error('socket hang up');

const commandWith = (answer: (sent: Sent, index: number) => FakeResponse) => {
  const { sent, options } = createWire(answer);
  return {
    sent,
    command: new Command({
      client: new SSMClient(options),
      document: 'baton-fence',
      deliverySeconds: 30,
    }),
  };
};
/** Responds to ListCommands and SendCommand. */
const serving = (
  listed: (index: number) => FakeResponse,
  sent: FakeResponse = { Command: { CommandId: id } },
) => commandWith(({ action }, index) => (action === 'ListCommands' ? listed(index) : sent));
const listing = {
  InstanceId: amber,
  MaxResults: 50,
  Filters: [{ key: 'DocumentName', value: 'baton-fence' }],
};

describe('sending', () => {
  test('searches for an earlier send first, then sends to this node with a delivery timeout', async () => {
    const { sent, command } = serving(() => ({ Commands: [] }));
    const signal = someSignal();
    expect(await command.sendOnce(send, signal)).toBe(id);
    expect(sent).toEqual([
      { action: 'ListCommands', input: listing, signal },
      {
        action: 'SendCommand',
        input: {
          DocumentName: 'baton-fence',
          InstanceIds: [amber],
          Comment: comment,
          TimeoutSeconds: 30,
          Parameters: { Validator: ['hub-1'], Term: ['2'], Nonce: [nonce] },
        },
        signal,
      },
    ]);
  });
  test('an earlier send with the same nonce is not repeated', async () => {
    const Commands = [
      { CommandId: 'another', Comment: `baton ${'b'.repeat(32)}` },
      { CommandId: 'silent' },
      { CommandId: 'ours', Comment: comment },
    ];
    const { sent, command } = serving(() => ({ Commands }));
    expect(await command.sendOnce(send)).toBe('ours');
    expect(sent.map(({ action }) => action)).toEqual(['ListCommands']);
  });
  test('an earlier send is found on a later page', async () => {
    const { sent, command } = serving((index) =>
      index < 2
        ? { NextToken: `page-${index + 2}` }
        : { Commands: [{ CommandId: 'ours', Comment: comment }] },
    );
    expect(await command.sendOnce(send)).toBe('ours');
    expect(sent.map(({ input }) => input)).toEqual([
      listing,
      { ...listing, NextToken: 'page-2' },
      { ...listing, NextToken: 'page-3' },
    ]);
  });
  test('the search ends after the last page', async () => {
    const { sent, command } = serving(() => ({}));
    await command.sendOnce(send);
    expect(sent.map(({ action }) => action)).toEqual(['ListCommands', 'SendCommand']);
  });
  test('the search ends after five pages, and ignores a command without an id', async () => {
    const { sent, command } = serving(() => ({
      Commands: [{ Comment: comment }],
      NextToken: 'more',
    }));
    expect(await command.sendOnce(send)).toBe(id);
    expect(sent.map(({ action }) => action)).toEqual([
      ...Array.from({ length: 5 }, () => 'ListCommands'),
      'SendCommand',
    ]);
  });
  test.each<[string, FakeResponse, FakeResponse, string, object]>([
    [
      'an order that is refused',
      {},
      new Refusal('InvalidInstanceId'),
      'InvalidInstanceId',
      { name: 'InvalidInstanceId' },
    ],
    ['an order without an answer', {}, lost, 'Error', { message: 'socket hang up' }],
    ['an answer without a command', {}, {}, 'Error', { message: wording() }],
    ['an answer without a command id', {}, { Command: {} }, 'Error', { message: wording() }],
  ])(
    '%s is reported with the node and a command to check it',
    async (_, listed, ordered, name, cause) => {
      await expect(serving(() => listed, ordered).command.sendOnce(send)).rejects.toMatchObject({
        code: 'CommandFailed',
        message: wording(amber, name),
        fix: wording('aws ssm describe-instance-information', '--filters', 'InstanceIds', amber),
        cause,
      });
    },
  );
  test.each([lost, new Refusal('ThrottlingException'), new Refusal('AccessDeniedException')])(
    'a failed search does not block the command: %o',
    async (failure) => {
      const logged = captureFailures();
      expect(await serving(() => failure).command.sendOnce(send)).toBe(id);
      expect(logged).toMatchObject([{ action: wording() }]);
    },
  );
  test('a document may take other parameters and no term', async () => {
    const { sent, command } = serving(() => ({}));
    await command.sendOnce({ node: amber, validator: v, nonce, extraParameters: { Mode: 'test' } });
    expect(sent[1]?.input['Parameters']).toEqual({
      Validator: [v],
      Nonce: [nonce],
      Mode: ['test'],
    });
  });
  test('a new nonce is sent without a search', async () => {
    const { sent, command } = serving(() => ({}));
    await command.sendOnce({ ...send, isNew: true });
    expect(sent.map(({ action }) => action)).toEqual(['SendCommand']);
  });
});

describe('the result', () => {
  const target = { commandId: id, node: amber };
  const ours = { CommandId: id, InstanceId: amber };
  const getResult = (answer: FakeResponse) => commandWith(() => answer).command.result(target);
  const invocation = (Status: string, more: Record<string, string> = {}): FakeResponse => ({
    ...ours,
    Status,
    ...more,
  });

  test('is queried for exactly this command and node', async () => {
    const { sent, command } = commandWith(() => invocation('Pending'));
    const signal = someSignal();
    await command.result(target, signal);
    expect(sent).toEqual([
      { action: 'GetCommandInvocation', input: { CommandId: id, InstanceId: amber }, signal },
    ]);
  });
  test.each([{}, { code: 'UnitMissing' }])(
    "has the document's reason, truncated, and %j",
    async (code) => {
      const StandardOutputContent = JSON.stringify({ ok: false, reason: 'x'.repeat(301), ...code });
      expect(await getResult(invocation('Failed', { StandardOutputContent }))).toStrictEqual({
        outcome: 'failed',
        reason: 'x'.repeat(300),
        ...code,
      });
    },
  );
  test('is the JSON of the last line', async () => {
    const StandardOutputContent = 'stopping\n{"ok":false}\n{"ok":true,"term":2}\n\n';
    expect(await getResult(invocation('Success', { StandardOutputContent }))).toEqual({
      outcome: 'done',
      output: { ok: true, term: 2 },
    });
    expect(
      await getResult(invocation('Success', { StandardOutputContent: '{"ok":true}' })),
    ).toEqual({
      outcome: 'done',
      output: { ok: true },
    });
  });
  test.each(['Pending', 'InProgress', 'Delayed'])('%s is pending', async (status) => {
    expect(await getResult(invocation(status, { StandardOutputContent: '{"ok":true}' }))).toEqual({
      outcome: 'pending',
      ...(status !== 'InProgress' && { isQueued: true }),
    });
  });
  test.each<[string, FakeResponse]>([
    ['InvocationDoesNotExist', new Refusal('InvocationDoesNotExist')],
    ['InvalidPluginName', new Refusal('InvalidPluginName')],
    ['ThrottlingException', new Refusal('ThrottlingException')],
    ['InternalServerError', new Refusal('InternalServerError')],
    ['Error', lost],
  ])('a poll that fails with %s is pending', async (failure, answer) => {
    expect(await getResult(answer)).toEqual({ outcome: 'pending', failure });
  });
  test.each<[string, Record<string, string>, string]>([
    [
      'its own last word',
      { StandardOutputContent: 'noise\n{"ok":false}\n', StandardErrorContent: 'broken' },
      '{"ok":false}',
    ],
    [
      'the last line of its errors when it said nothing',
      { StandardErrorContent: 'first\nunit not found\n' },
      'unit not found',
    ],
    ['no more than 300 characters', { StandardOutputContent: 'x'.repeat(301) }, 'x'.repeat(300)],
    [
      "the script's last error, and not the line that the agent appends",
      { StandardErrorContent: 'unit not found\nfailed to run commands: exit status 1' },
      'unit not found',
    ],
    ['a reason even if the script never ran', {}, expect.stringMatching(/\w/)],
  ])('a failure reports %s', async (_, content, reason) => {
    expect(await getResult(invocation('Failed', content))).toEqual({ outcome: 'failed', reason });
  });
  test.each<[string, FakeResponse, string[]]>([
    [
      'SSM’s time-out',
      invocation('TimedOut', { StandardOutputContent: '{"ok":true}' }),
      ['TimedOut'],
    ],
    [
      'a command that was cancelled',
      invocation('Cancelled', { StandardOutputContent: '{"ok":true}' }),
      [],
    ],
    ['an answer without a status', { ...ours, StandardOutputContent: '{"ok":true}' }, []],
    ['success in words', invocation('Success', { StandardOutputContent: 'all fine' }), []],
    ['success without output', invocation('Success'), []],
  ])('%s is unknown', async (_, answer, data) => {
    expect(await getResult(answer)).toEqual({ outcome: 'unknown', reason: wording(...data) });
  });
  test('a refusal is unknown', async () => {
    const reason = 'AccessDeniedException';
    expect(await getResult(new Refusal(reason))).toEqual({ outcome: 'unknown', reason });
  });
  test.each([
    ['another node', { ...ours, InstanceId: birch }],
    ['no node', { CommandId: id }],
    ['another command', { ...ours, CommandId: 'other' }],
    ['no command', { InstanceId: amber }],
  ])('the success of %s proves nothing', async (_, target) => {
    const answer = { ...target, Status: 'Success', StandardOutputContent: '{"ok":true}' };
    expect(await getResult(answer)).toEqual({
      outcome: 'unknown',
      reason: wording(),
    });
  });
});
