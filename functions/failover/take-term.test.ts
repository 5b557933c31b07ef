import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  alex,
  amber,
  attempt,
  birch,
  cedar,
  makeConfig,
  fencing,
  makeLease,
  makeApproval,
  proof,
  robin,
  run,
  t,
} from '../../test/support/core.ts';
import { never, verdictRequest as request, FakeWorld } from '../../test/support/deps.ts';
import { call, failingWorld, remaining } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { assess } from './assess.ts';
import { requestApproval } from './request-approval.ts';
import { takeTerm } from './take-term.ts';

const planned = async (world: FakeWorld): Promise<{ plan: Plan; planHash: string }> => {
  world.observe = () => 'failing';
  const found = await call(world, assess, request);
  if (found.decision !== 'proceed') throw new Error(found.code);
  return { plan: found.plan as Plan, planHash: found.planHash };
};
const approvedFor = (planHash: string, plan: Plan) =>
  makeApproval({
    state: 'approved',
    planHash,
    execution: plan.execution,
    requester: 'watch',
    decisions: [{ by: alex, answer: 'approve', atMs: 1 }],
  });

describe('assess', () => {
  test('in a dry run, reports what it would do', async () => {
    const world = failingWorld();
    world.settings = { dryRun: true, approvalRequired: true };
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'refused',
      code: 'DryRun',
    });
  });
  test('requires approval if the stack does, even when the policy does not', async () => {
    const world = failingWorld();
    world.config = makeConfig({ policy: { mode: 'auto' } });
    expect(await call(world, assess, request)).toMatchObject({ approvalRequired: false });
    world.settings = { dryRun: false, approvalRequired: true };
    expect(await call(world, assess, request)).toMatchObject({
      approvalRequired: true,
      plan: { approval: { required: true } },
    });
  });
  test('probes until a signature is missing, then makes a plan', async () => {
    const world = new FakeWorld();
    let probes = 0;
    world.observe = () => ((probes += 1) > 6 ? 'failing' : 'unobservable');
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'proceed',
      plan: { holder: amber, candidate: birch },
    });
  });
  test('returns a refusal if the validator signs again or is unobservable', async () => {
    const world = new FakeWorld();
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'refused',
      code: 'Recovered',
    });
    world.observe = () => 'unobservable';
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'refused',
      code: 'Unobservable',
    });
  });
  test('a standby whose report does not change is not ready, however good the report is', async () => {
    const world = failingWorld();
    world.silent.add(birch);
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'refused',
      code: 'CandidateNotReady',
      sentence: wording('birch'),
    });
    expect(
      await call(world, assess, {
        ...request,
        kind: 'switchover',
        to: birch,
        cause: { kind: 'operator', by: 'robin', reason: 'Move.' },
      }),
    ).toMatchObject({
      decision: 'refused',
      sentence: wording('birch'),
    });
  });
  test('wakes the guards before it waits for their reports', async () => {
    const world = failingWorld();
    await call(world, assess, request);
    expect(world.wakeUps).toEqual(['hub-1']);
  });
  test('waits no longer than a woken guard may need', async () => {
    const world = failingWorld();
    world.silent.add(birch);
    await call(world, assess, request);
    expect(world.clock.monotonicMs()).toBe(6_000);
  });
  test('a standby whose guard reports during the wait is ready', async () => {
    const world = failingWorld();
    world.silent.add(birch);
    const report = world.reports.get(birch);
    const found = world.clock.run(
      Promise.all([
        assess(request, world.deps(), never, remaining),
        world.clock
          .sleep(durationMs(3_000))
          .then(
            () => report && world.reports.set(birch, { ...report, sequence: report.sequence + 1 }),
          ),
      ]),
    );
    expect((await found)[0]).toMatchObject({ decision: 'proceed' });
  });
  test('checks whether the claiming execution is still running', async () => {
    const world = new FakeWorld();
    world.lease = fencing({ claim: run('other') });
    world.running = true;
    world.observe = () => 'failing';
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'refused',
      code: 'ClaimRunning',
    });
    world.running = false;
    expect(await call(world, assess, request)).toMatchObject({ decision: 'proceed' });
  });
});

describe('take-term', () => {
  const setUp = async (): Promise<{
    world: FakeWorld;
    input: { plan: Plan; planHash: string; approvalId: string | null };
  }> => {
    const world = new FakeWorld();
    const { plan, planHash } = await planned(world);
    world.approvals.set('a'.repeat(32), approvedFor(planHash, plan));
    return { world, input: { plan, planHash, approvalId: 'a'.repeat(32) } };
  };
  test('takes the assessed term', async () => {
    const { world, input } = await setUp();
    expect(await call(world, takeTerm, input)).toMatchObject({
      term: 2,
      holder: amber,
      candidate: birch,
    });
    expect(world.lease).toMatchObject({ phase: 'FENCING', claim: 'one' });
  });
  test('does not make a failover without approval wait for the guards', async () => {
    const world = new FakeWorld();
    world.config = makeConfig({ policy: { mode: 'auto' } });
    const input = { ...(await planned(world)), approvalId: null };
    const beforeMs = world.clock.monotonicMs();
    await call(world, takeTerm, input);
    expect(world.clock.monotonicMs()).toBe(beforeMs);
  });
  test('after a lost response, detects that the term was taken', async () => {
    const { world, input } = await setUp();
    world.loseReply = true;
    await expect(call(world, takeTerm, input)).rejects.toMatchObject({ name: 'LeaseUnreachable' });
    expect(await call(world, takeTerm, input)).toMatchObject({ term: 2 });
    expect(world.lease).toMatchObject({ term: 2, version: 2 });
  });
  test.each<
    [
      string,
      (
        world: FakeWorld,
        input: { plan: Plan; planHash: string; approvalId: string | null },
      ) => void,
      string,
    ]
  >([
    [
      'a plan that was changed',
      (_, input) => {
        input.plan = { ...input.plan, candidate: cedar };
      },
      'PlanChanged',
    ],
    [
      'a configuration that was changed',
      (world) => {
        world.config = makeConfig({ timing: { leaseMs: 20_000 } });
      },
      'PlanChanged',
    ],
    [
      'no approval',
      (_, input) => {
        input.approvalId = null;
      },
      'ApprovalInvalid',
    ],
    [
      'an approval of another plan',
      (world) => {
        world.approvals.set(
          'a'.repeat(32),
          makeApproval({
            state: 'approved',
            decisions: [{ by: alex, answer: 'approve', atMs: 1 }],
          }),
        );
      },
      'ApprovalInvalid',
    ],
    [
      'an approval that still waits',
      (world, { planHash, plan }) => {
        world.approvals.set('a'.repeat(32), { ...approvedFor(planHash, plan), state: 'pending' });
      },
      'ApprovalInvalid',
    ],
    [
      'a pause',
      (world) => {
        world.paused = { by: robin, reason: 'x', atMs: 1 };
      },
      'Paused',
    ],
    [
      'a stack that moves nothing',
      (world) => {
        world.settings = { dryRun: true, approvalRequired: false };
      },
      'DryRun',
    ],
    [
      'a term that moved on',
      (world) => {
        world.lease = fencing({
          term: t(3),
          claim: run('other'),
          attempt: attempt('other/TakeTerm/2'),
        });
      },
      'StaleTerm',
    ],
    [
      'a phase that moved on',
      (world) => {
        world.lease = makeLease({ phase: 'RELEASED' });
      },
      'StaleTerm',
    ],
  ])('%s is refused and nothing is written', async (_, change, code) => {
    const { world, input } = await setUp();
    change(world, input);
    const before = world.lease;
    await expect(call(world, takeTerm, input)).rejects.toMatchObject({ name: code });
    expect(world.lease).toEqual(before);
  });
  test('requires approval if the policy does, even when the plan says otherwise', async () => {
    const { world, input } = await setUp();
    const plan = { ...input.plan, approval: { ...input.plan.approval, required: false } };
    await expect(
      call(world, takeTerm, { plan, planHash: hashJson(plan), approvalId: null }),
    ).rejects.toMatchObject({ name: 'ApprovalInvalid' });
  });
  test('requires approval if the stack does, even when the policy does not', async () => {
    const world = new FakeWorld();
    world.config = makeConfig({ policy: { mode: 'auto' } });
    const { plan, planHash } = await planned(world);
    expect(plan.approval.required).toBe(false);
    world.settings = { dryRun: false, approvalRequired: true };
    await expect(call(world, takeTerm, { plan, planHash, approvalId: null })).rejects.toMatchObject(
      { name: 'ApprovalInvalid' },
    );
    world.settings = { dryRun: false, approvalRequired: false };
    expect(await call(world, takeTerm, { plan, planHash, approvalId: null })).toMatchObject({
      term: 2,
    });
  });
});

test('request-approval stores one record per token and notifies approvers without the token', async () => {
  const world = new FakeWorld();
  const { plan, planHash } = await planned(world);
  const input = {
    purpose: 'approval' as const,
    plan,
    planHash,
    seconds: 900,
    token: 'very-secret',
  };
  const first = await call(world, requestApproval, input);
  expect(await call(world, requestApproval, input)).toEqual(first);
  expect(world.approvals.entries().length).toBe(1);
  expect(world.approvals.get(first.approvalId)).toMatchObject({
    state: 'pending',
    planHash,
    requester: 'watch',
    token: 'very-secret',
    expiresAtMs: expect.any(Number) as number,
  });
  expect(JSON.stringify([first, world.notices])).not.toContain('very-secret');
});

test.each([
  [true, { state: 'taken' }],
  [false, { name: 'ApprovalInvalid' }],
])(
  'a plan that claims to be the way back, which the table records: %s',
  async (wayBack, result) => {
    const world = new FakeWorld();
    const evidence = proof({ node: birch, atMs: world.clock.epochMs() });
    const { validator, term, claim } = (world.lease = makeLease({ term: t(2), evidence }));
    const asked = (await planned(world)).plan;
    const plan = { ...asked, approval: { ...asked.approval, required: false }, undoes: claim };
    const approved = { term, claim, config: plan.config, probationMs: 60_000, fewVantages: false };
    await world.records.writeApprovedTerm(validator, { ...approved, wayBack });
    const taking = call(world, takeTerm, { plan, planHash: hashJson(plan), approvalId: null });
    expect(await taking.catch((error: unknown) => error)).toMatchObject(result);
    // The way back has no way back of its own.
    expect(await world.records.readApprovedTerm(validator)).toMatchObject({ wayBack: false });
  },
);

describe('an approval covers the way back only if its request showed it', () => {
  test.each<[string, Partial<Plan>, true | undefined]>([
    ['a move', {}, true],
    ['a new term for the holder', { candidate: amber }, undefined],
    ['the move onward from a new holder', { phase: 'RELEASED' }, undefined],
    [
      "a move from another execution's new holder",
      { phase: 'RELEASED', execution: run('hub-1.t1.other') },
      true,
    ],
  ])('the request for %s', async (_, changes, wayBack) => {
    const world = new FakeWorld();
    const assessed = (await planned(world)).plan;
    world.lease = makeLease({ claim: assessed.execution });
    const plan = { ...assessed, ...changes };
    const input = { plan, planHash: hashJson(plan), seconds: 900, token: 'token' };
    const { approvalId } = await call(world, requestApproval, { ...input, purpose: 'approval' });
    expect(world.approvals.get(approvalId)?.wayBack).toBe(wayBack);
    expect(world.approvals.get(approvalId)?.sentence).toEqual(wording());
  });

  test.each([
    ['this release', {}, { wayBack: true }, true],
    ['release 0.4', { wayBack: true }, {}, true],
    ['release 0.3', {}, {}, false],
  ] as const)('a request that %s made', async (_, inPlan, inRecord, wayBack) => {
    const world = new FakeWorld();
    const plan = { ...(await planned(world)).plan, ...inPlan };
    const planHash = hashJson(plan);
    const record = { ...approvedFor(planHash, plan), ...inRecord };
    world.approvals.set(record.id, record);
    await call(world, takeTerm, { plan, planHash, approvalId: record.id });
    expect(await world.records.readApprovedTerm(plan.validator)).toMatchObject({
      term: 2,
      wayBack,
    });
  });
});
