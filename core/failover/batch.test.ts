import { describe, expect, test } from 'vitest';
import { makeBatch, proposeMove } from '../../test/support/batch.ts';
import { amber, birch, makeConfig, robin, t } from '../../test/support/core.ts';
import type { ValidatorConfig } from '../config/config.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { buildMoveStart, isLead, maxBatchMoves, type BatchMove } from './batch.ts';
import { operatorRequest } from './request.ts';

const makeFleet = (count: number, approvers?: (index: number) => string[]): ValidatorConfig[] => {
  const config = makeConfig();
  return Array.from({ length: count }, (_, index) => ({
    ...config,
    id: String(index).padStart(40, 'v') as ValidatorId,
    policy: { ...config.policy, ...(approvers && { approvers: approvers(index) }) },
  }));
};
const listAll = (configs: readonly ValidatorConfig[]) =>
  makeBatch({ moves: configs.map((config) => proposeMove(config)) });

describe('createBatch', () => {
  test('the first move that needs an approval leads, and equal policies count once', () => {
    const batch = listAll([
      makeConfig({ policy: { mode: 'auto' } }),
      makeConfig({ id: 'hub-2', policy: { approvers: ['role/b', 'role/a'] } }),
      makeConfig({ id: 'hub-3', policy: { approvers: ['role/a', 'role/b'], mode: 'watch' } }),
    ]);
    expect(batch.moves.map(({ validator }) => validator)).toEqual(['hub-2', 'hub-1', 'hub-3']);
    expect(batch.policies).toEqual([{ approvers: ['role/a', 'role/b'], quorum: 1 }]);
    expect(batch.expiresAtMs).toBe(900_000 + 6 * 3_600_000);
    expect(isLead(batch, 'hub-2.t1.drain-0123456789ab')).toBe(true);
    expect(isLead(batch, 'hub-1.t1.drain-0123456789ab')).toBe(false);
  });
  test('mode auto needs no approval, unless the stack requires it', () => {
    const config = makeConfig({ policy: { mode: 'auto', approvers: ['role/a'] } });
    expect(listAll([config]).policies).toEqual([]);
    const moves = [proposeMove(config, { approvalAlways: true })];
    expect(makeBatch({ moves }).policies).toHaveLength(1);
  });
  test('the longest list fits an item, and its executions carry only its id', () => {
    const batch = listAll(makeFleet(maxBatchMoves));
    expect(JSON.stringify(batch).length).toBeLessThan(250_000);
    const move = { ...batch.moves[0], term: t(99_999_999) } as BatchMove;
    const { name, input } = buildMoveStart(batch, move);
    expect(name).toBe(`${move.validator}.t99999999.drain-0123456789ab`);
    expect(input).toEqual({
      validator: move.validator,
      kind: 'switchover',
      to: birch,
      batch: batch.id,
      cause: { kind: 'operator', by: robin, reason: 'Kernel update.' },
    });
  });
  test.each<[string, () => unknown, RegExp]>([
    ['too many moves', () => listAll(makeFleet(maxBatchMoves + 1)), /moves/],
    ['a validator twice', () => listAll([makeConfig(), makeConfig()]), /at most one move/],
    [
      'a move to the holder',
      () => makeBatch({ moves: [proposeMove(makeConfig(), { to: amber })] }),
      /another node/,
    ],
    ['a move that nobody can approve', () => listAll(makeFleet(1, () => [])), /has no approver/],
    ['too many policies', () => listAll(makeFleet(26, (index) => [`user/${index}`])), /policies/],
    [
      'too many approvers',
      () =>
        listAll(makeFleet(17, (index) => ['a', 'b', 'c'].map((name) => `user/${name}${index}`))),
      /approvers of the list/,
    ],
  ])('refuses %s', (_, create, message) => {
    expect(create).toThrow(message);
  });
});

test('an operator cannot start a move in the name of a list', () => {
  const move = { validator: 'hub-1', kind: 'switchover' };
  const request = { want: 'move', execution: 'hub-1.t1.by-hand-1', reason: 'x', move };
  const accepts = (change: object): boolean =>
    operatorRequest.safeParse({ ...request, ...change }).success;
  expect(accepts({})).toBe(true);
  expect(accepts({ move: { ...move, batch: '0123456789ab' } })).toBe(false);
  expect(accepts({ execution: 'hub-1.t1.drain-0123456789ab' })).toBe(false);
});
