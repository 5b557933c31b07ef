import { expect, test } from 'vitest';
import { BatonError } from '../../../core/errors.ts';
import { SkippingClock } from '../../../test/support/skipping-clock.ts';
import { run, v } from '../../../test/support/core.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { followExecution, toMoveResult } from './failover.ts';

test.each([
  ['Done', exitCodes.done, 'Done: It ended.'],
  ['Withdrawn', exitCodes.notReached, 'Withdrawn: It ended.'],
])('an execution that succeeds in the state %s exits with %i', async (state, exitCode, line) => {
  const workflow = {
    describe: async () => ({ status: 'SUCCEEDED', sentence: 'It ended.' }),
    history: async () => [{ id: 1, type: 'SucceedStateEntered', state, atMs: 0 }],
  };
  const execution = run('hub-1.t1.e');
  const ended = await followExecution({ workflow } as unknown as Context, execution);
  expect(toMoveResult(v, execution, ended)).toMatchObject({ exitCode, lines: [line] });
});

/** Follows an execution whose first polls fail. */
const follow = (name: string, failedPolls: number) => {
  const clock = new SkippingClock();
  const lines: string[] = [];
  const cause = Object.assign(new Error(), { name });
  const workflow = {
    describe: async () => {
      if (clock.monotonicMs() >= failedPolls * 1_000) return { status: 'SUCCEEDED' };
      throw new BatonError('WorkflowFailed', `no status: ${name}`, { cause, fix: '' });
    },
    history: async () => [],
  };
  const output = { progress: (line: string) => lines.push(line) };
  const context = { clock, workflow, output } as unknown as Context;
  return { clock, lines, ended: followExecution(context, run('hub-1.t1.e')) };
};

test.each(['ThrottlingException', 'TimeoutError', 'ExecutionDoesNotExist'])(
  'polls that fail with %s are repeated, and reported once',
  async (name) => {
    const { ended, lines } = follow(name, 20);
    expect(await ended).toMatchObject({ status: 'SUCCEEDED' });
    expect(lines).toEqual([expect.stringContaining(name)]);
  },
);

test.each([
  ['AccessDeniedException', 0],
  ['ExpiredTokenException', 0],
  ['ExecutionDoesNotExist', 30],
  ['ThrottlingException', 7_200],
])('a lasting %s is reported after %i s', async (name, seconds) => {
  const { ended, clock } = follow(name, Infinity);
  await expect(ended).rejects.toThrow(name);
  expect(clock.monotonicMs()).toBe(seconds * 1_000);
});
