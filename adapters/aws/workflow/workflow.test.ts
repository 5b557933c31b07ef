import { SFNClient } from '@aws-sdk/client-sfn';
import { describe, expect, test } from 'vitest';
import { run } from '../../../test/support/core.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Workflow } from './workflow.ts';

const stateMachine = 'arn:aws:states:us-east-1:123456789012:stateMachine:baton';
const executionArn = 'arn:aws:states:us-east-1:123456789012:execution:baton:hub-1.t2.e1';
const name = run('hub-1.t2.e1');
const lost = new Error('socket hang up');

const workflowWith = (answer: FakeResponse | ((index: number) => FakeResponse)) => {
  const { sent, options } = createWire((_, index) =>
    typeof answer === 'function' ? answer(index) : answer,
  );
  return { sent, workflow: new Workflow({ client: new SFNClient(options), stateMachine }) };
};
const failures: [string, FakeResponse, string][] = [
  ['a refusal', new Refusal('AccessDeniedException'), 'AccessDeniedException'],
  ['no answer', lost, 'Error'],
];

describe('starting', () => {
  test('returns false if an execution with this name exists', async () => {
    expect(
      await workflowWith(new Refusal('ExecutionAlreadyExists')).workflow.start({ name, input: {} }),
    ).toBe(false);
  });
  test.each(failures)('%s is reported', async (_, answer, cause) => {
    await expect(workflowWith(answer).workflow.start({ name, input: {} })).rejects.toMatchObject({
      code: 'WorkflowFailed',
      message: wording('hub-1.t2.e1', cause),
      fix: wording(),
      cause: { name: cause },
    });
  });
});

describe('describing', () => {
  test('queries the named execution, and returns its status and message', async () => {
    const { sent, workflow } = workflowWith({
      status: 'SUCCEEDED',
      output: '{"sentence":"birch signs.","term":2}',
    });
    const signal = someSignal();
    expect(await workflow.describe(name, signal)).toStrictEqual({
      status: 'SUCCEEDED',
      sentence: 'birch signs.',
    });
    expect(sent).toEqual([{ action: 'DescribeExecution', input: { executionArn }, signal }]);
  });
  test('returns the error and cause of a failure', async () => {
    const { workflow } = workflowWith({ status: 'FAILED', error: 'StaleTerm', cause: 'term 3' });
    expect(await workflow.describe(name)).toStrictEqual({
      status: 'FAILED',
      error: 'StaleTerm',
      cause: 'term 3',
    });
  });
  test('returns the start and stop times', async () => {
    const { workflow } = workflowWith({ status: 'FAILED', startDate: 1.5, stopDate: 4 });
    expect(await workflow.describe(name)).toStrictEqual({
      status: 'FAILED',
      startedMs: 1_500,
      stoppedMs: 4_000,
    });
  });
  test('find returns undefined only for an unknown execution', async () => {
    expect(await workflowWith(new Refusal('ExecutionDoesNotExist')).workflow.find(name)).toBe(
      undefined,
    );
    expect(await workflowWith({ status: 'RUNNING' }).workflow.find(name)).toStrictEqual({
      status: 'RUNNING',
    });
  });
  test('a response without a status gives UNKNOWN', async () => {
    expect(await workflowWith({}).workflow.describe(name)).toStrictEqual({ status: 'UNKNOWN' });
  });
  test.each(['null', '7', '[]', '{}', '{"sentence":7}', 'Done.'])(
    'the output %s contains no message',
    async (output) => {
      expect(
        await workflowWith({ status: 'SUCCEEDED', output }).workflow.describe(name),
      ).toStrictEqual({ status: 'SUCCEEDED' });
    },
  );
  test.each(failures)('%s is reported', async (_, answer, cause) => {
    await expect(workflowWith(answer).workflow.describe(name)).rejects.toMatchObject({
      code: 'WorkflowFailed',
      message: wording('hub-1.t2.e1', cause),
      fix: wording('baton history'),
      cause: { name: cause },
    });
  });
});

describe('an execution is running', () => {
  const isRunning = (answer: FakeResponse): Promise<boolean> =>
    workflowWith(answer).workflow.isRunning(name);
  test.each(['SUCCEEDED', 'FAILED', 'TIMED_OUT', 'ABORTED'])(
    'no longer when it is %s',
    async (status) => {
      expect(await isRunning({ status })).toBe(false);
    },
  );
  test('not when it does not exist', async () => {
    expect(await isRunning(new Refusal('ExecutionDoesNotExist'))).toBe(false);
  });
  test.each([{ status: 'RUNNING' }, { status: 'PENDING_REDRIVE' }, {}])(
    'unless Step Functions reports that it ended: %o',
    async (answer) => {
      expect(await isRunning(answer)).toBe(true);
    },
  );
  test.each(failures)('unknown after %s, which throws', async (_, answer, cause) => {
    await expect(isRunning(answer)).rejects.toMatchObject({
      code: 'WorkflowFailed',
      cause: { name: cause },
    });
  });
  test('and the query is abortable', async () => {
    const { sent, workflow } = workflowWith({ status: 'RUNNING' });
    const signal = someSignal();
    await workflow.isRunning(name, signal);
    expect(sent[0]?.signal).toBe(signal);
  });
});

describe('the history', () => {
  const request = { executionArn, maxResults: 1_000, includeExecutionData: true };
  const readHistory = (event: Record<string, unknown>) =>
    workflowWith({ events: [event] }).workflow.history(name);
  const at = { id: 3, timestamp: 1.5 };
  const failed = { error: 'StaleTerm', cause: 'term 3' };

  test('is read page by page, to the last', async () => {
    const { sent, workflow } = workflowWith((index) => ({
      events: [{ id: index }],
      ...(index < 2 ? { nextToken: `page-${index + 2}` } : {}),
    }));
    expect((await workflow.history(name)).map(({ id }) => id)).toEqual([0, 1, 2]);
    expect(sent.map(({ action, input }) => ({ action, input }))).toEqual([
      { action: 'GetExecutionHistory', input: request },
      { action: 'GetExecutionHistory', input: { ...request, nextToken: 'page-2' } },
      { action: 'GetExecutionHistory', input: { ...request, nextToken: 'page-3' } },
    ]);
  });
  test('ends after 30 pages, which is more events than an execution can have', async () => {
    const { sent, workflow } = workflowWith({ events: [{ id: 1 }], nextToken: 'more' });
    expect((await workflow.history(name)).length).toBe(30);
    expect(sent.length).toBe(30);
  });
  test('is empty if there are no events', async () => {
    expect(await workflowWith({}).workflow.history(name)).toEqual([]);
  });
  test.each<[string, Record<string, unknown>, Record<string, unknown>]>([
    [
      'TaskStateEntered',
      { stateEnteredEventDetails: { name: 'Fence', input: '{}' } },
      { state: 'Fence' },
    ],
    [
      'TaskStateExited',
      { stateExitedEventDetails: { name: 'Fence', output: '{"a":1}' } },
      { state: 'Fence', output: '{"a":1}' },
    ],
    ['ExecutionFailed', { executionFailedEventDetails: failed }, failed],
    ['TaskFailed', { taskFailedEventDetails: failed }, failed],
    ['LambdaFunctionFailed', { lambdaFunctionFailedEventDetails: failed }, failed],
    [
      'TaskTimedOut',
      { taskTimedOutEventDetails: { error: 'States.Timeout' } },
      { error: 'States.Timeout' },
    ],
    ['LambdaFunctionTimedOut', { taskTimedOutEventDetails: { cause: 'late' } }, { cause: 'late' }],
    ['ExecutionStarted', {}, {}],
  ])('includes only the fields that %s has', async (type, details, expected) => {
    expect(await readHistory({ ...at, type, ...details })).toStrictEqual([
      { id: 3, type, atMs: 1_500, ...expected },
    ]);
  });
  test('keeps an event that has no fields', async () => {
    expect(await readHistory({})).toStrictEqual([{ id: 0, type: '', atMs: 0 }]);
  });
  test.each(failures)('%s is reported', async (_, answer, cause) => {
    await expect(workflowWith(answer).workflow.history(name)).rejects.toMatchObject({
      code: 'WorkflowFailed',
      message: wording('hub-1.t2.e1', cause),
      fix: wording(),
      cause: { name: cause },
    });
  });
});

describe('the running executions', () => {
  test('are one page of names', async () => {
    const { sent, workflow } = workflowWith({
      executions: [{ name }, { name: 'x y' }, {}, { name: run('two') }],
      nextToken: 'more',
    });
    const signal = someSignal();
    expect(await workflow.running(signal)).toEqual([name, 'two']);
    expect(sent).toEqual([
      {
        action: 'ListExecutions',
        input: { stateMachineArn: stateMachine, statusFilter: 'RUNNING', maxResults: 1_000 },
        signal,
      },
    ]);
  });
  test('are empty if the response has none', async () => {
    expect(await workflowWith({}).workflow.running()).toEqual([]);
  });
  test.each(failures)('%s is reported', async (_, answer, cause) => {
    await expect(workflowWith(answer).workflow.running()).rejects.toMatchObject({
      code: 'WorkflowFailed',
      message: wording(cause),
      fix: wording(),
    });
  });
});

test('the lists omit the executions of the self-test', async () => {
  const executions = [name, 'baton-self-test-1-a.t1.self-test'].map((listed) => ({
    name: listed,
    status: 'RUNNING',
    startDate: 1,
  }));
  const { workflow } = workflowWith({ executions });
  expect(await workflow.running()).toEqual([name]);
  expect(await workflow.list({ running: true })).toMatchObject([{ name }]);
});

describe('the whole history', () => {
  test('keeps every detail of each event', async () => {
    const details = { resource: 'invoke', resourceType: 'lambda', output: '{"Payload":{}}' };
    const { sent, workflow } = workflowWith({
      events: [
        {
          id: 4,
          previousEventId: 3,
          type: 'TaskSucceeded',
          timestamp: 1.5,
          taskSucceededEventDetails: details,
        },
        {},
      ],
    });
    expect(await workflow.fullHistory(name)).toStrictEqual([
      { id: 4, type: 'TaskSucceeded', atMs: 1_500, before: 3, details },
      { id: 0, type: '', atMs: 0, before: 0, details: {} },
    ]);
    expect(sent[0]?.input).toEqual({ executionArn, maxResults: 1_000, includeExecutionData: true });
  });
  test('reports a failure', async () => {
    await expect(workflowWith(lost).workflow.fullHistory(name)).rejects.toMatchObject({
      code: 'WorkflowFailed',
      fix: wording(),
    });
  });
});

describe('the list of executions', () => {
  const item = (id: number, more: Record<string, unknown> = {}) => ({
    name: `hub-1.t${id}.a`,
    status: 'RUNNING',
    startDate: id,
    ...more,
  });

  test('requests only running ones if asked to, page by page', async () => {
    const { sent, workflow } = workflowWith((index) => ({
      executions: [item(index)],
      ...(index < 1 ? { nextToken: 'more' } : {}),
    }));
    const signal = someSignal();
    expect(await workflow.list({ running: true }, signal)).toStrictEqual([
      { name: 'hub-1.t0.a', status: 'RUNNING', startedMs: 0 },
      { name: 'hub-1.t1.a', status: 'RUNNING', startedMs: 1_000 },
    ]);
    const request = { stateMachineArn: stateMachine, maxResults: 1_000, statusFilter: 'RUNNING' };
    expect(sent).toEqual([
      { action: 'ListExecutions', input: request, signal },
      { action: 'ListExecutions', input: { ...request, nextToken: 'more' }, signal },
    ]);
  });
  test('since a given time ends at the first older one', async () => {
    const { sent, workflow } = workflowWith({
      executions: [item(9, { status: 'FAILED', stopDate: 9.5 }), item(5), item(4)],
      nextToken: 'more',
    });
    expect(await workflow.list({ sinceMs: 5_000 })).toStrictEqual([
      { name: 'hub-1.t9.a', status: 'FAILED', startedMs: 9_000, stoppedMs: 9_500 },
      { name: 'hub-1.t5.a', status: 'RUNNING', startedMs: 5_000 },
    ]);
    expect(sent.map(({ input }) => input)).toEqual([
      { stateMachineArn: stateMachine, maxResults: 1_000 },
    ]);
  });
  test('ends after 30 pages', async () => {
    const { sent, workflow } = workflowWith({ executions: [item(9)], nextToken: 'more' });
    expect((await workflow.list({ sinceMs: 1 })).length).toBe(30);
    expect(sent.length).toBe(30);
  });
  test('may be empty, or have entries without fields', async () => {
    expect(await workflowWith({}).workflow.list({ running: true })).toEqual([]);
    expect(await workflowWith({ executions: [{}] }).workflow.list({ sinceMs: 0 })).toStrictEqual([
      { name: '', status: 'UNKNOWN', startedMs: 0 },
    ]);
  });
  test.each(failures)('%s is reported', async (_, answer, cause) => {
    await expect(workflowWith(answer).workflow.list({ running: true })).rejects.toMatchObject({
      code: 'WorkflowFailed',
      message: wording(cause),
      fix: wording(),
    });
  });
});

test('reading a history is abortable', async () => {
  const { sent, workflow } = workflowWith({ events: [] });
  const signal = someSignal();
  await workflow.history(name, signal);
  expect(sent[0]?.signal).toBe(signal);
});
