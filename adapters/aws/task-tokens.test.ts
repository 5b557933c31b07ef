import { SFNClient } from '@aws-sdk/client-sfn';
import { describe, expect, test } from 'vitest';
import { Refusal, someSignal, createWire, type FakeResponse } from '../../test/support/wire.ts';
import { DecisionSender } from './task-tokens.ts';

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
        message: 'the execution no longer waits for this decision',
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
        message: `the decision could not be delivered to the execution: ${cause}`,
        fix: 'Submit your decision again.',
        cause: { name: cause },
      });
    },
  );
});
