import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import type { Plan, Cause } from '../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import {
  amber,
  at,
  birch,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import type { FakeWorld } from '../../test/support/deps.ts';
import {
  byOperator,
  estimate,
  prevote,
  requestLowering,
  createHaltedWorld,
} from '../../test/support/chains/halted-chain.ts';
import { call } from '../../test/support/failover.ts';
import { wording, errorNamed } from '../../test/support/message-matchers.ts';
import { reinstate } from './reinstate.ts';
import { takeTerm } from './take-term.ts';

/**
 * A starting watermark that blocks the holder while the chain waits for it: one operator requests
 * lowering it, another approves, and it is lowered once.
 */

/**
 * Amber was released with a watermark above the duty that the chain waits for, and was never seen
 * signing.
 */
const stuck = (change: (world: FakeWorld) => void = () => undefined): FakeWorld => {
  const world = createHaltedWorld();
  world.lease = makeLease({ term: t(3), phase: 'RELEASED', holder: amber, watermark: estimate });
  change(world);
  return world;
};

const getPlan = async (world: FakeWorld): Promise<Plan> => {
  const found = await requestLowering(world);
  if (found.decision !== 'proceed') throw new Error(found.sentence);
  return found.plan as Plan;
};

describe('Assess', () => {
  test('plans it for the current holder, states the risk, and requires approval under any policy', async () => {
    const world = stuck((world) => {
      world.config = makeConfig({ policy: { mode: 'auto' } });
    });
    const found = await requestLowering(world);
    expect(found).toMatchObject({
      decision: 'proceed',
      approvalRequired: true,
      plan: {
        holder: amber,
        candidate: amber,
        lower: { from: estimate, to: at(101, 0, 1), head: 100 },
        approval: { required: true },
      },
    });
    expect(found.sentence).toEqual(wording());
  });
  test.each<[string, (world: FakeWorld) => void, Cause?]>([
    [
      'the chain goes on',
      (world) => Object.assign(world, { observe: () => 'signing', waitsFor: null }),
    ],
    ['the chain waits for others', (world) => (world.waitsFor = 'others')],
    ['the vantages agree on no duty', (world) => (world.awaited = null)],
    [
      'the starting watermark does not forbid the duty',
      (world) => (world.lease = makeLease({ term: t(3), watermark: at(101, 0, 1) })),
    ],
    [
      'a term is moving',
      (world) => (world.lease = makeLease({ term: t(3), phase: 'FENCING', watermark: estimate })),
    ],
    [
      'no person asks',
      (world) => (world.lease = makeLease({ term: t(3), watermark: estimate })),
      { kind: 'verdict', by: 'watch', reason: 'It is silent.' },
    ],
  ])('refuses it when %s', async (_, change, cause = byOperator) => {
    expect(await requestLowering(stuck(change), cause)).toMatchObject({
      decision: 'refused',
      code: 'FloorStays',
    });
  });
});

/** Runs the workflow up to Reinstate, with approvals from the given approvers. */
const runReinstate = async (options: {
  approvedBy: readonly string[];
  change?: (world: FakeWorld, plan: Plan) => Plan | undefined;
  later?: (world: FakeWorld) => void;
  singleOperator?: boolean;
}) => {
  const world = stuck();
  world.singleOperator = options.singleOperator ?? false;
  const plan = await getPlan(world);
  const record: ApprovalRecord = {
    id: 'a'.repeat(32),
    purpose: 'approval',
    validator: v,
    execution: run('one'),
    planHash: hashJson(plan),
    requester: robin,
    approvers: [...plan.approval.approvers],
    quorum: 1,
    state: 'approved',
    decisions: options.approvedBy.map((by) => ({ by, answer: 'approve', atMs: 1 })),
    expiresAtMs: 10_000_000_000_000,
    sentence: 'x',
    token: 'x',
    version: 2,
  };
  world.approvals.set(record.id, record);
  const taken = await call(world, takeTerm, {
    plan,
    planHash: hashJson(plan),
    approvalId: record.id,
  });
  if (taken.state !== 'taken') throw new Error(taken.sentence);
  options.later?.(world);
  const { validator, term, claim, holder } = taken;
  const given = options.change?.(world, plan) ?? plan;
  const input = {
    validator,
    term,
    claim,
    holder,
    plan: given,
    approvalId: record.id,
  } as Parameters<typeof reinstate>[0];
  await call(world, reinstate, input);
  const { lease } = world;
  return {
    floor: lease?.watermark,
    term: lease?.term,
    holder: lease?.holder,
    order: Buffer.from(lease?.sealed?.handover ?? '', 'base64').toString(),
  };
};
const approver = 'arn:aws:sts::123456789012:assumed-role/approver/alex';

describe('Reinstate', () => {
  test('accepts the requester’s own approval only while the stack has SingleOperator', async () => {
    const approvedBy = [approver.replace('alex', 'robin')];
    expect(await runReinstate({ approvedBy, singleOperator: true })).toMatchObject({
      floor: at(101, 0, 1),
    });
    const later = (world: FakeWorld): void => void (world.singleOperator = false);
    await expect(runReinstate({ approvedBy, singleOperator: true, later })).rejects.toMatchObject({
      name: 'ApprovalInvalid',
    });
  });
  test('gives the holder a new term with the approved watermark, and passes the order to its guard', async () => {
    const found = await runReinstate({ approvedBy: [approver] });
    expect(found).toMatchObject({ floor: at(101, 0, 1), term: 5, holder: amber });
    expect(JSON.parse(found.order)).toEqual({
      lowerFloor: { term: 5, from: estimate, to: at(101, 0, 1) },
    });
  });
  test.each<[string, (world: FakeWorld) => void]>([
    ['the chain has gone on since', (world) => (world.head = 101)],
    ['the vantages agree on it no more', (world) => (world.awaited = null)],
    ['they show another duty', (world) => (world.awaited = at(101, 1, 2))],
  ])('keeps the watermark when %s', async (_, later) => {
    const found = await runReinstate({ approvedBy: [approver], later });
    expect(found).toMatchObject({ term: 5, holder: amber, order: '' });
    expect(found.floor).toMatchObject({
      round: estimate.kind === 'consensus' ? estimate.round : 0,
      step: 3,
    });
  });
  test('keeps the watermark when another node has since reported that vote', async () => {
    const relinquished = {
      term: t(2),
      watermark: prevote,
      handover: { term: t(1), bytes: 'eA==' },
    };
    const found = await runReinstate({
      approvedBy: [approver],
      later: (world) => world.reports.set(birch, makeReport({ node: birch, relinquished })),
    });
    expect(found).toMatchObject({ term: 5, order: '' });
  });
  test('accepts only the watermark that was approved', async () => {
    const change = (_: FakeWorld, plan: Plan): Plan => ({
      ...plan,
      lower: { from: estimate, to: at(90, 0, 1), head: 100 },
    });
    await expect(runReinstate({ approvedBy: [approver], change })).rejects.toThrow(
      errorNamed('ApprovalInvalid'),
    );
  });
});

test('the requester cannot approve it, even under another role', async () => {
  await expect(
    runReinstate({ approvedBy: ['arn:aws:sts::123456789012:assumed-role/approver/robin'] }),
  ).rejects.toThrow(errorNamed('ApprovalInvalid'));
});
