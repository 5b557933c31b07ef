import { describe, expect, test } from 'vitest';
import {
  approvalsBy,
  makeBatch,
  makeBatchApproval,
  makeBatchState,
  proposeMove,
} from '../../test/support/batch.ts';
import { alex, amber, birch, cedar, makeConfig, robin, sam } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { hashJson } from '../canonical.ts';
import type { ApprovalRecord } from './approval.ts';
import { checkBatchApproval, checkListed, type MoveToApprove } from './batch-approval.ts';

const makePlan = (options: Partial<MoveToApprove> = {}): MoveToApprove => ({
  validator: 'hub-2',
  kind: 'switchover',
  cause: { by: robin },
  term: 1,
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  config: hashJson(makeConfig({ id: 'hub-2' })),
  ...options,
});

describe('checkListed', () => {
  test.each([
    ['drain', 'switchover', 'HELD'],
    ['return', 'switchover', 'HELD'],
    ['lost-machine', 'failover', 'RELEASED'],
  ] as const)('a %s holds a %s', (kind, planKind, phase) => {
    const state = makeBatchState(makeBatch({ kind }));
    expect(checkListed(state, makePlan({ kind: planKind, phase }), 0)).toEqual({ ok: true });
  });
  test.each<[Partial<MoveToApprove>, string]>([
    [{ validator: 'hub-3' }, wording('hub-3')],
    [{ term: 2 }, wording()],
    [{ holder: cedar }, wording(cedar, amber)],
    [{ candidate: cedar }, wording(cedar, birch)],
    [{ config: 'd'.repeat(64) }, wording()],
    [{ kind: 'failover' }, wording()],
    [{ cause: { by: sam } }, wording()],
    [{ phase: 'FENCING' }, wording()],
    [{ phase: 'FENCED' }, wording()],
    [{ lower: {} }, wording()],
    [{ resumes: {} }, wording()],
    [{ fencesHolder: true }, wording()],
  ])('rejects a plan with %j', (change, reason) => {
    const state = makeBatchState(makeBatch());
    expect(checkListed(state, makePlan(change), 0)).toEqual({ ok: false, reason });
  });
  test('covers nothing once the list has ended or expired', () => {
    const state = makeBatchState(makeBatch());
    const { expiresAtMs } = state.batch;
    expect([
      checkListed({ ...state, hasEnded: true }, makePlan(), 0),
      checkListed(state, makePlan(), expiresAtMs),
      checkListed(state, makePlan(), expiresAtMs - 1),
    ]).toEqual([{ ok: false, reason: wording() }, { ok: false, reason: wording() }, { ok: true }]);
  });
});

describe('checkBatchApproval', () => {
  const policy = { approvers: ['role/approver'], quorum: 1 };
  const robinAsApprover = robin.replace('requester', 'approver');
  const check = (
    change: Partial<ApprovalRecord>,
    options: Parameters<typeof checkBatchApproval>[1] = { policy },
    batch = makeBatch(),
  ) => {
    const approved = { state: 'approved' as const, decisions: approvalsBy(alex), ...change };
    return checkBatchApproval(makeBatchState(batch, makeBatchApproval(batch, approved)), options);
  };
  test('accepts the approval of exactly this list', () => {
    expect(check({})).toEqual({ ok: true });
  });
  test.each<[string, () => Partial<ApprovalRecord>]>([
    ['an attestation', () => ({ purpose: 'attestation' })],
    ['a single move', () => ({ batch: undefined })],
    [
      'another list with the same id',
      () => ({ batch: makeBatchApproval(makeBatch({ reason: 'Other.' })).batch }),
    ],
    ['a pending request', () => ({ state: 'pending' })],
    ['a denial', () => ({ state: 'denied' })],
    [
      'the requester in another role, whoever the record calls the requester',
      () => ({ decisions: approvalsBy(robinAsApprover), requester: sam }),
    ],
  ])('rejects %s', (_, change) => {
    expect(check(change())).toEqual({ ok: false, reason: wording() });
  });
  test('a single operator may approve their own list, unless a quorum is above one', () => {
    const change = { decisions: approvalsBy(robinAsApprover, alex) };
    const alone = { decisions: approvalsBy(robinAsApprover) };
    expect(check(alone, { policy, singleOperator: true }).ok).toBe(true);
    expect(check(change, { policy: { ...policy, quorum: 2 }, singleOperator: true })).toEqual({
      ok: false,
      reason: wording(),
    });
  });
  test("requires the validator's own policy, and every policy of the list", () => {
    const security = { approvers: ['role/security'], quorum: 1 };
    expect(check({}, { policy: security }).ok).toBe(false);
    const moves = [makeConfig(), makeConfig({ id: 'hub-2', policy: security })];
    const batch = makeBatch({ moves: moves.map((config) => proposeMove(config)) });
    expect(check({}, { policy }, batch).ok).toBe(false);
  });
  test('needs no record only if neither the list nor the move needs an approval', () => {
    const moves = [proposeMove(makeConfig({ policy: { mode: 'auto' } }))];
    const automatic = makeBatchState(makeBatch({ moves }));
    const missing = { ok: false, reason: wording() };
    expect(checkBatchApproval(automatic, { policy: null })).toEqual({ ok: true });
    expect(checkBatchApproval(automatic, { policy })).toEqual(missing);
    expect(checkBatchApproval(makeBatchState(makeBatch()), { policy: null })).toEqual(missing);
  });
});
