import { expect, test } from 'vitest';
import { run, v } from '../../test/support/core.ts';
import type { Context } from '../shared/context.ts';
import { exitCodes } from '../shared/exit-codes.ts';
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
