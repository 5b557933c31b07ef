import { describe, expect, test, vi } from 'vitest';
import { createOperatorStop, frozenEffectMessage } from '../../../core/failover/limits/breaker.ts';
import { alex, birch, robin, run, v } from '../../../test/support/core.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { someSignal } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { executeRequest, type RequestDeps } from './execute-request.ts';

const setUp = (frozenBy: readonly string[] = []) => {
  const found = frozenBy.map((by, index) => ({
    ...createOperatorStop({ by, reason: `Upgrade ${index + 1}.`, atMs: 1 }),
    number: index + 1,
  }));
  const suspicions = found.length === 0 ? undefined : { last: found.length, found };
  const start = vi.fn(async () => true);
  const send = vi.fn(async () => true);
  const begin = vi.fn(async () => undefined);
  const readBreaker = vi.fn(async () => ({ suspicions, clearance: undefined }));
  const deps: RequestDeps = {
    clock: new VirtualClock(),
    randomHex: (bytes) => 'ab'.repeat(bytes),
    alertTests: { begin },
    notify: { send },
    workflow: { start },
    records: { readBreaker },
  };
  return { deps, start, send, begin, readBreaker, signal: someSignal() };
};

test("a move starts an execution in the caller's name", async () => {
  const { deps, start, send, signal } = setUp();
  const move = { validator: v, kind: 'switchover', to: birch } as const;
  const request = {
    want: 'move',
    execution: run('hub-1.t1.by-hand-a'),
    move,
    reason: 'Upgrade.',
  } as const;
  expect(await executeRequest(robin, request, deps, signal)).toEqual({ by: robin });
  const input = { ...move, cause: { kind: 'operator', by: robin, reason: 'Upgrade.' } };
  expect(start.mock.calls).toEqual([[{ name: request.execution, input }, signal]]);
  expect(send).not.toHaveBeenCalled();
});

test('an alert test returns its id, but not its code', async () => {
  const { deps, begin, send, signal } = setUp();
  const id = 'ab'.repeat(8);
  expect(await executeRequest(robin, { want: 'alert-test' }, deps, signal)).toEqual({
    by: robin,
    test: id,
  });
  expect(begin.mock.calls).toEqual([
    [{ id, code: 'abababab', sentAtMs: deps.clock.epochMs(), by: robin }, signal],
  ]);
  expect(send.mock.calls).toEqual([[expect.objectContaining({ kind: 'test', test: id }), signal]]);
});

describe('announcing a stop', () => {
  const request = { want: 'tell-stop' } as const;
  test("sends the reason of the caller's own stop", async () => {
    const { deps, send, readBreaker, signal } = setUp(['survey', robin]);
    expect(await executeRequest(robin, request, deps, signal)).toEqual({ by: robin });
    expect(readBreaker.mock.calls).toEqual([[signal]]);
    const subject = wording();
    const message = wording(frozenEffectMessage, 'baton breaker');
    expect(send.mock.calls).toEqual([
      [{ kind: 'trouble', subject, message, runbook: 'NeedsPerson' }, signal],
    ]);
  });
  test.each([
    ['the fleet is not frozen', robin, []],
    ['another operator stopped it', robin, [alex]],
    ['the caller is a function', 'survey', ['survey']],
  ])('is refused if %s', async (_, by, frozenBy) => {
    const { deps, send } = setUp(frozenBy);
    await expect(executeRequest(by, request, deps)).rejects.toMatchObject({
      code: 'BreakerChanged',
      message: wording(by),
      fix: 'baton breaker',
    });
    expect(send).not.toHaveBeenCalled();
  });
  test('fails if the alert is not published', async () => {
    const { deps, send } = setUp([robin]);
    send.mockResolvedValue(false);
    const result = executeRequest(robin, request, deps);
    await expect(result).rejects.toMatchObject({
      code: 'AlertFailed',
      fix: wording(),
    });
    await expect(result).rejects.toThrow(wording('AlertFailed'));
  });
});
