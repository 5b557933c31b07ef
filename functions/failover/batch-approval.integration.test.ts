import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import { buildMoveStart, type BatchMove } from '../../core/failover/requests/batch.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import {
  approvalsBy,
  makeBatch,
  makeBatchApproval,
  proposeMove,
} from '../../test/support/batch.ts';
import {
  alex,
  amber,
  birch,
  cedar,
  makeApproval,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  t,
  v,
  withCedar,
} from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { wording, errorNamed } from '../../test/support/message-matchers.ts';
import { recordDecision } from '../operators/record-decision.ts';
import { assess } from './assess.ts';
import { requestApproval } from './request-approval.ts';
import { takeTerm } from './take-term.ts';

const robinAsApprover = robin.replace('requester', 'approver');

/** robin drains amber. The world's validator, hub-1, leads the list or follows hub-2. */
const setUp = async (role: 'lead' | 'follower') => {
  const world = new FakeWorld();
  world.config = makeConfig(withCedar);
  world.silent.clear();
  world.reports.set(cedar, makeReport({ node: cedar, signing: false }));
  const own = proposeMove(world.config);
  const other = proposeMove(makeConfig({ id: 'hub-2' }));
  const moves = role === 'lead' ? [own, other] : [other, own];
  const batch = makeBatch({ moves, nowMs: world.clock.epochMs() });
  const { batches } = world.records;
  await batches.store(batch);
  const storeRecord = async (options: Partial<ApprovalRecord> = {}): Promise<void> => {
    const approved = { state: 'approved' as const, decisions: approvalsBy(alex), ...options };
    const record = makeBatchApproval(batch, { validator: other.config.id, ...approved });
    world.approvals.set(record.id, record);
    await batches.setApprovalId(batch.id, record.id);
  };
  if (role === 'follower') await storeRecord();
  const move = batch.moves.find(({ validator }) => validator === v) as BatchMove;
  const { name, input } = buildMoveStart(batch, move);
  const request = { ...input, execution: name };
  const assessment = await call(world, assess, request);
  if (assessment.decision !== 'proceed') throw new Error(assessment.sentence);
  const plan = assessment.plan as Plan;
  return {
    world,
    batch,
    request,
    assessment,
    plan,
    storeRecord,
    end: () => batches.end(batch.id, { state: 'cancelled', atMs: 1 }),
    ask: () =>
      call(world, requestApproval, {
        purpose: 'approval',
        plan,
        planHash: assessment.planHash,
        seconds: 900,
        token: 'token',
      }),
    approve: (by: string) =>
      recordDecision(
        {
          by,
          request: { validator: v, purpose: 'approval', answer: 'approve', plan: hashJson(plan) },
        },
        world.deps(),
        never,
      ),
    take: (change: Partial<Plan> = {}, approvalId: string | null = null) => {
      const changed = { ...plan, ...change };
      return call(world, takeTerm, { plan: changed, planHash: hashJson(changed), approvalId });
    },
  };
};
type Drain = Awaited<ReturnType<typeof setUp>>;

describe('the lead', () => {
  test('asks once for the whole list, which its requester cannot approve', async () => {
    const { world, batch, ask, approve, take } = await setUp('lead');
    const { approvalId } = await ask();
    expect(world.notices).toEqual([wording()]);
    expect(world.approvals.get(approvalId)).toMatchObject({
      batch: { id: batch.id, hash: hashJson(batch) },
      sentence: wording('amber', 'birch', 'hub-1', 'hub-2', 'robin'),
    });
    expect(await world.records.batches.readApprovalId(batch.id)).toBe(approvalId);
    await expect(approve(robinAsApprover)).rejects.toMatchObject({ code: 'ApproverNotAllowed' });
    await expect(take({}, approvalId)).rejects.toMatchObject({ code: 'ApprovalInvalid' });
    expect(await approve(alex)).toMatchObject({ state: 'approved' });
    expect(await take({}, approvalId)).toMatchObject({ state: 'taken', term: 2 });
  });
  test('a cancelled list can no longer be approved', async () => {
    const { ask, approve, end } = await setUp('lead');
    await ask();
    await end();
    await expect(approve(alex)).rejects.toMatchObject({ code: 'ApprovalExpired' });
  });
  test("an earlier release's request approves the lead's own move, and not the list", async () => {
    const { world, plan, take, storeRecord } = await setUp('lead');
    const alone = makeApproval({
      execution: plan.execution,
      planHash: hashJson(plan),
      state: 'approved',
      decisions: approvalsBy(alex),
    });
    await storeRecord({ batch: undefined });
    world.approvals.set(alone.id, alone);
    await expect(take()).rejects.toThrow(errorNamed('ApprovalInvalid'));
    expect(await take({}, alone.id)).toMatchObject({ state: 'taken' });
  });
});

describe('another move of the list', () => {
  test('takes its term without a request of its own', async () => {
    const { world, assessment, ask, take } = await setUp('follower');
    expect(assessment.approvalRequired).toBe(false);
    await expect(ask()).rejects.toThrow(errorNamed('ApprovalInvalid'));
    expect(await take()).toMatchObject({ state: 'taken', holder: amber, candidate: birch });
    expect(world.notices).toEqual([]);
  });
  const noApproval = { required: false, quorum: 1, approvers: [] };
  test.each<[string, (drain: Drain) => Promise<unknown>]>([
    ['another target', ({ take }) => take({ candidate: cedar })],
    ['a failover', ({ take }) => take({ kind: 'failover' })],
    ['a plan without its list', ({ take }) => take({ batch: undefined }, 'a'.repeat(32))],
    [
      'another list under the same id',
      ({ take, batch }) => take({ batch: { id: batch.id, hash: 'e'.repeat(64) } }),
    ],
    [
      'a later term of the same holder',
      ({ world, take }) => {
        world.lease = makeLease({ term: t(3) });
        return take({ term: t(3) });
      },
    ],
    [
      'a plan that misnames the holder',
      ({ world, take }) => {
        world.lease = makeLease({ holder: cedar });
        return take();
      },
    ],
    ['a list that has ended', ({ end, take }) => end().then(() => take())],
    [
      'a denied list, whatever the plan says about approval',
      ({ storeRecord, take }) =>
        storeRecord({ state: 'denied' }).then(() => take({ approval: noApproval })),
    ],
    [
      "the requester's own approval",
      ({ storeRecord, take }) =>
        storeRecord({ decisions: approvalsBy(robinAsApprover) }).then(() => take()),
    ],
  ])('TakeTerm refuses %s', async (_, act) => {
    const drain = await setUp('follower');
    await expect(act(drain)).rejects.toMatchObject({
      code: 'ApprovalInvalid',
      message: wording(),
    });
    expect(drain.world.lease?.phase).toBe('HELD');
  });
  test('a single operator may approve their own list, and the output records that', async () => {
    const { world, storeRecord, take } = await setUp('follower');
    world.singleOperator = true;
    await storeRecord({ decisions: approvalsBy(robinAsApprover) });
    expect(await take()).toMatchObject({ state: 'taken', selfApproved: true });
  });
  test('a retry keeps the term that it took before the list ended', async () => {
    const { world, end, take } = await setUp('follower');
    world.loseReply = true;
    await expect(take()).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    await end();
    expect(await take()).toMatchObject({ state: 'taken', term: 2 });
    await expect(take({ term: t(2), phase: 'FENCING', candidate: cedar })).rejects.toMatchObject({
      code: 'ApprovalInvalid',
    });
  });
  test('if the target does not sign, the move onward asks for its own approval', async () => {
    const { world, request, end } = await setUp('follower');
    await end();
    const claim = request.execution;
    world.lease = makeLease({
      term: t(2),
      phase: 'RELEASED',
      holder: birch,
      candidate: birch,
      claim,
    });
    world.observe = () => 'failing';
    const onward = { term: t(2), first: amber, tried: [birch] };
    const assessment = await call(world, assess, {
      ...request,
      kind: 'failover',
      to: undefined,
      onward,
    });
    expect(assessment).toMatchObject({ approvalRequired: true, plan: { candidate: cedar } });
    expect(assessment).not.toHaveProperty('plan.batch');
  });
});
