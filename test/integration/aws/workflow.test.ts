import { SFNClient } from '@aws-sdk/client-sfn';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DecisionSender } from '../../../adapters/aws/workflow/task-tokens.ts';
import { Workflow } from '../../../adapters/aws/workflow/workflow.ts';
import { loadDefinition } from '../../../local/asl/definition.ts';
import { TaskTokens } from '../../../local/asl/tokens.ts';
import { startAwsServer, type AwsServer } from '../../../local/aws/server.ts';
import { LocalStates } from '../../../local/aws/states.ts';
import { LambdaPool } from '../../../local/lambda/pool.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { run } from '../../support/core.ts';
import { hangMs, waitUntil } from '../../support/wait.ts';

/**
 * The workflow adapter with the real client, against executions whose tasks run in the Lambda
 * pool's processes.
 */

const arn = 'arn:aws:states:us-east-1:123456789012:stateMachine:m';
const bundle = `
export const handler = async (event, context) => {
  if (event.do === 'throw') { const error = new Error('as asked'); error.name = 'StaleTerm'; throw error; }
  if (event.do === 'hang') await new Promise(() => setInterval(() => undefined, 1000));
  if (event.do === 'die') process.exit(3);
  return { sentence: 'Done.', pid: process.pid, left: context.getRemainingTimeInMillis() > 0 };
};`;
const states = {
  Ask: {
    Type: 'Task',
    Resource: 'arn:aws:states:::lambda:invoke.waitForTaskToken',
    Arguments: { token: '{% $states.context.Task.Token %}' },
    TimeoutSeconds: hangMs / 1_000,
    Next: 'Work',
  },
  Work: {
    Type: 'Task',
    Resource: 'arn:aws:states:::lambda:invoke',
    Arguments: { Payload: '{% $states.input %}' },
    TimeoutSeconds: hangMs / 1_000,
    Output: '{% $states.result %}',
    End: true,
  },
};
let dir = '';
let server: AwsServer;
let pool: LambdaPool;
let service: LocalStates;
let workflow: Workflow;
let tasks: DecisionSender;
const given: string[] = [];
const ends: unknown[] = [];

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'wf-'));
  writeFileSync(join(dir, 'index.mjs'), bundle);
  const spec = { file: join(dir, 'index.mjs'), exported: 'handler', env: {} };
  pool = new LambdaPool({
    clock: systemClock,
    logFile: join(dir, 'log'),
    functions: [
      { ...spec, name: 'work', timeoutMs: hangMs },
      { ...spec, name: 'hasty', timeoutMs: 100 },
    ],
  });
  await pool.start();
  let count = 0;
  const definition = loadDefinition(
    JSON.stringify({ QueryLanguage: 'JSONata', StartAt: 'Ask', States: states }),
    {},
  );
  service = new LocalStates({
    onEnd: (detail) => {
      ends.push(detail);
    },
    arn,
    definition,
    clock: systemClock,
    random: () => 0,
    tokens: new TaskTokens(() => `token-${(count += 1)}`),
    invoke: async ({ resource, args }) => {
      if (resource.endsWith('waitForTaskToken')) {
        given.push((args as { token: string }).token);
        return { ok: true, result: {} };
      }
      const { Payload: event } = args as { Payload: { do?: string } };
      const result = await pool.invoke(event.do === 'hang' ? 'hasty' : 'work', event);
      return result.ok
        ? { ok: true, result: result.payload }
        : { ok: false, error: result.errorType, cause: result.errorMessage };
    },
  });
  server = await startAwsServer([service]);
  const client = new SFNClient({
    region: 'us-east-1',
    endpoint: server.endpoint,
    credentials: server.principal('arn:x'),
    maxAttempts: 1,
  });
  workflow = new Workflow({ client, stateMachine: arn });
  tasks = new DecisionSender(client);
});
afterAll(async () => {
  await service.stopAll();
  await pool.close();
  await server.close();
  rmSync(dir, { recursive: true, force: true });
});
const startAndRespond = async (name: string, result: Record<string, unknown>): Promise<void> => {
  const before = given.length;
  await workflow.start({ name: run(name), input: {} });
  await waitUntil(async () => given.length > before);
  await tasks.sendAnswer(given.at(-1) ?? '', result);
  await waitUntil(async () => !(await workflow.isRunning(run(name))));
};

test('an execution starts once, waits for its task result, runs its function and returns its history', async () => {
  expect(await workflow.start({ name: run('one'), input: { a: 1 } })).toBe(true);
  await waitUntil(async () => given.length > 0);
  expect(await workflow.isRunning(run('one'))).toBe(true);
  expect([await workflow.running(), ends]).toEqual([['one'], []]);
  expect(await workflow.start({ name: run('one'), input: { a: 2 } })).toBe(false);
  await tasks.sendAnswer(given[0] ?? '', { go: true });
  await waitUntil(async () => !(await workflow.isRunning(run('one'))));
  expect(await workflow.running()).toEqual([]);
  expect(ends).toMatchObject([
    {
      executionArn: `${arn.replace(':stateMachine:', ':execution:')}:one`,
      stateMachineArn: arn,
      name: 'one',
      status: 'SUCCEEDED',
      input: '{"a":1}',
    },
  ]);
  const { startedMs = 0, stoppedMs = 0, ...described } = await workflow.describe(run('one'));
  expect(described).toEqual({ status: 'SUCCEEDED', sentence: 'Done.' });
  expect(stoppedMs).toBeGreaterThanOrEqual(startedMs);
  expect(startedMs).toBeGreaterThan(1_700_000_000_000);
  expect(
    (await workflow.history(run('one'))).map(({ type, state }) =>
      state === undefined ? type : `${type}/${state}`,
    ),
  ).toEqual([
    'ExecutionStarted',
    'TaskStateEntered/Ask',
    'TaskScheduled',
    'TaskSubmitted',
    'TaskSucceeded',
    'TaskStateExited/Ask',
    'TaskStateEntered/Work',
    'TaskScheduled',
    'TaskSucceeded',
    'TaskStateExited/Work',
    'ExecutionSucceeded',
  ]);
  await expect(tasks.sendAnswer(given[0] ?? '', { go: true })).rejects.toMatchObject({
    code: 'ApprovalExpired',
  });
  expect(await workflow.start({ name: run('one'), input: { a: 1 } })).toBe(false);
});

describe('a function that', () => {
  test("throws fails the execution with the error's name", async () => {
    await startAndRespond('throws', { do: 'throw' });
    expect(await workflow.describe(run('throws'))).toMatchObject({
      status: 'FAILED',
      error: 'StaleTerm',
      cause: 'as asked',
    });
  });
  test('hangs is stopped at its timeout', async () => {
    await startAndRespond('hangs', { do: 'hang' });
    expect(await workflow.describe(run('hangs'))).toMatchObject({
      status: 'FAILED',
      error: 'Sandbox.Timedout',
    });
  });
  test('crashes causes an error, and the next invocation gets a new process', async () => {
    await startAndRespond('dies', { do: 'die' });
    expect(await workflow.describe(run('dies'))).toMatchObject({
      status: 'FAILED',
      error: 'Runtime.ExitError',
    });
    expect(await pool.invoke('work', {})).toMatchObject({
      ok: true,
      payload: { sentence: 'Done.', left: true },
    });
  });
});

test('an execution that was never started is not running, and cannot be explained', async () => {
  expect(await workflow.isRunning(run('never'))).toBe(false);
  await expect(workflow.describe(run('never'))).rejects.toMatchObject({ code: 'WorkflowFailed' });
});
