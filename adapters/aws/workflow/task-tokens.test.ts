import { SFNClient } from '@aws-sdk/client-sfn';
import { describe, expect, test } from 'vitest';
import { noToken } from '../../../core/safety/approval.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { DecisionSender, TaskCanceller } from './task-tokens.ts';

const tasksWith = (answer: FakeResponse) => {
  const { sent, options } = createWire(() => answer);
  return { sent, tasks: new DecisionSender(new SFNClient(options)) };
};
const failures: [string, FakeResponse, string][] = [
  ['a refusal', new Refusal('AccessDeniedException'), 'AccessDeniedException'],
  ['no answer', new Error('socket hang up'), 'Error'],
];

describe('a decision', () => {
  test('is sent to the task with this token', async () => {
    const { sent, tasks } = tasksWith({});
    await tasks.sendAnswer('token-1', { approved: true });
    expect(sent).toEqual([
      {
        action: 'SendTaskSuccess',
        input: { taskToken: 'token-1', output: '{"approved":true}' },
        signal: undefined,
      },
    ]);
  });
  test('is abortable', async () => {
    const { sent, tasks } = tasksWith({});
    const signal = someSignal();
    await tasks.sendAnswer('token-1', {}, signal);
    expect(sent[0]?.signal).toBe(signal);
  });
  test.each(['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken'])(
    'is too late after %s',
    async (code) => {
      await expect(
        tasksWith(new Refusal(code)).tasks.sendAnswer('token-1', {}),
      ).rejects.toMatchObject({
        code: 'ApprovalExpired',
        message: wording(),
        fix: 'baton status',
        cause: { name: code },
      });
    },
  );
  test.each(failures)(
    '%s is reported, and the decision may be sent again',
    async (_, answer, cause) => {
      await expect(tasksWith(answer).tasks.sendAnswer('token-1', {})).rejects.toMatchObject({
        code: 'WorkflowFailed',
        message: wording(cause),
        fix: wording(),
        cause: { name: cause },
      });
    },
  );
});

test('a decision without a task is not sent', async () => {
  const { sent, tasks } = tasksWith({});
  await tasks.sendAnswer(noToken, {});
  expect(sent).toEqual([]);
});

test.each([
  ['TaskTimedOut', { attempts: 2 }, 'delivered'],
  ['TaskTimedOut', undefined, 'ApprovalExpired'],
  ['InvalidToken', { attempts: 2 }, 'ApprovalExpired'],
])('a decision that gets %s after %j counts as %s', async (name, $metadata, expected) => {
  // A real client would wait between its attempts.
  const send = () => Promise.reject(Object.assign(new Error('closed'), { name, $metadata }));
  const outcome = await new DecisionSender({ send } as unknown as SFNClient)
    .sendAnswer('token-1', {})
    .then(
      () => 'delivered',
      (error: Error) => error.name,
    );
  expect(outcome).toBe(expected);
});

type Cancel = (tasks: TaskCanceller, token: string, signal: AbortSignal) => Promise<void>;

describe.each<[string, string, Cancel]>([
  ['Replaced', 'two', (tasks, token, signal) => tasks.sendReplaced(token, 'two', signal)],
  ['Withdrawn', 'watch', (tasks, token, signal) => tasks.sendWithdrawn(token, signal)],
  [
    'Withdrawn',
    'it signs',
    (tasks, token, signal) => tasks.sendWithdrawn(token, signal, 'it signs'),
  ],
])('ending a task as %s with the cause %j', (error, cause, cancel) => {
  const cancelWith = async (response: FakeResponse, token: string, signal = someSignal()) => {
    const { sent, options } = createWire(() => response);
    await cancel(new TaskCanceller(new SFNClient(options)), token, signal);
    return sent;
  };
  test('fails the task with this token', async () => {
    const signal = someSignal();
    expect(await cancelWith({}, 'token-1', signal)).toEqual([
      { action: 'SendTaskFailure', input: { taskToken: 'token-1', error, cause }, signal },
    ]);
  });
  test('sends nothing without a token', async () => {
    expect(await cancelWith({}, noToken)).toEqual([]);
  });
  test('only logs a refusal', async () => {
    const logged = captureFailures();
    await cancelWith(new Refusal('TaskTimedOut'), 'token-1');
    expect(logged).toMatchObject([{ action: wording(error.toLowerCase()) }]);
  });
});
