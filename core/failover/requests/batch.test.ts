import { describe, expect, test } from 'vitest';
import { drainId, makeBatch, proposeMove } from '../../../test/support/batch.ts';
import { amber, birch, makeConfig, robin, t } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { hashJson } from '../../canonical.ts';
import type { ValidatorConfig } from '../../config/config.ts';
import type { ValidatorId } from '../../safety/ids.ts';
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
  test('a list holds its moves, their policies and the names of their nodes', () => {
    const config = makeConfig();
    expect(makeBatch({ moves: [proposeMove(config)], nowMs: 5 })).toEqual({
      id: drainId,
      kind: 'drain',
      machines: [amber],
      requester: robin,
      reason: 'Kernel update.',
      createdAtMs: 5,
      expiresAtMs: 5 + 900_000 + 6 * 3_600_000,
      moves: [{ validator: 'hub-1', from: amber, to: birch, term: 1, config: hashJson(config) }],
      policies: [{ approvers: ['role/approver'], quorum: 1 }],
      nodes: [
        { id: amber, name: 'amber' },
        { id: birch, name: 'birch' },
      ],
    });
  });
  test('a list without moves has no lead, and no time for approvers', () => {
    const batch = listAll([]);
    expect(batch.expiresAtMs).toBe(6 * 3_600_000);
    expect(isLead(batch, 'hub-1.t1.drain-0123456789ab')).toBe(false);
  });
  test('the move of a lost machine is a failover without a target', () => {
    const batch = makeBatch({ kind: 'lost-machine', requester: 'watch' });
    expect(buildMoveStart(batch, batch.moves[0] as BatchMove)).toStrictEqual({
      name: 'hub-1.t1.lost-machine-0123456789ab',
      input: {
        validator: 'hub-1',
        kind: 'failover',
        batch: drainId,
        cause: { kind: 'verdict', by: 'watch', reason: 'Kernel update.' },
      },
    });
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
  const invalid = () => ({
    code: 'InputInvalid',
    message: wording(),
    fix: wording(),
  });
  test.each<[string, () => unknown, object]>([
    ['too many moves', () => listAll(makeFleet(maxBatchMoves + 1)), invalid()],
    ['a validator twice', () => listAll([makeConfig(), makeConfig()]), invalid()],
    [
      'a move to the holder',
      () => makeBatch({ moves: [proposeMove(makeConfig(), { to: amber })] }),
      invalid(),
    ],
    [
      'a move that nobody can approve',
      () => listAll(makeFleet(1, () => [])),
      {
        code: 'ApproverNotAllowed',
        message: wording('v'.repeat(39)),
        field: 'policy.approvers',
        fix: wording(),
      },
    ],
    ['too many policies', () => listAll(makeFleet(26, (index) => [`user/${index}`])), invalid()],
    [
      'too many approvers',
      () =>
        listAll(makeFleet(17, (index) => ['a', 'b', 'c'].map((name) => `user/${name}${index}`))),
      invalid(),
    ],
  ])('refuses %s', (_, create, error) => {
    expect(create).toThrow(expect.objectContaining(error) as Error);
  });
  test('refuses a list that takes more than 350,000 bytes', () => {
    const config = makeConfig();
    const withName = (name: string) =>
      listAll([{ ...config, nodes: config.nodes.with(0, { ...config.nodes[0]!, name }) }]);
    const room = 350_000 - JSON.stringify(withName('')).length;
    expect(JSON.stringify(withName('a'.repeat(room)))).toHaveLength(350_000);
    expect(() => withName('a'.repeat(room + 1))).toThrow(
      expect.objectContaining({
        code: 'InputInvalid',
        message: wording('350001', '350000'),
        fix: wording(),
      }) as Error,
    );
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
