import { describe, expect, test, vi } from 'vitest';
import { unobservable } from '../../chains/interface/probe.ts';
import { BatonError } from '../../core/errors.ts';
import type { DecisionRequest } from '../../core/approvals/decision.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { durationMs } from '../../core/safety/time.ts';
import { alex, amber, makeApproval, robin, run, sam, t, v } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { stopSigning } from '../../test/support/cli/stop-signing.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { recordDecision } from './record-decision.ts';

const id = 'a'.repeat(32);
const later = 2_000_000_000_000;
const nowMs = 1_700_000_000_000;
const approval: DecisionRequest = {
  validator: v,
  purpose: 'approval',
  answer: 'approve',
  plan: 'f'.repeat(12),
};
const withOpenRequest = (options: Parameters<typeof makeApproval>[0] = {}): FakeWorld => {
  const world = new FakeWorld();
  world.approvals.set(id, makeApproval({ expiresAtMs: later, ...options }));
  return world;
};
const submit = (world: FakeWorld, by: string, options: Partial<DecisionRequest> = {}) =>
  recordDecision({ by, request: { ...approval, ...options } }, world.deps(), never);
/** As RequestApproval writes it. */
const attestation = {
  purpose: 'attestation',
  term: t(2),
  node: amber,
  sentence: `Nothing proves that amber (${amber}) cannot sign for hub-1.`,
} as const;
const lost = new BatonError('WorkflowFailed', 'no answer', { fix: 'Answer again.' });
const expired = new BatonError(
  'ApprovalExpired',
  'the execution no longer waits for this decision',
  {
    fix: 'baton status',
  },
);

describe('a decision', () => {
  test('that completes the quorum closes the record and then resumes the execution', async () => {
    const world = withOpenRequest({ createdAtMs: nowMs - 90_000 });
    expect(await submit(world, alex)).toEqual({
      state: 'approved',
      counted: 1,
      quorum: 1,
      execution: run('one'),
      validator: v,
      sentence: wording('alex', 'hub-1'),
    });
    expect(world.approvals.get(id)?.decisions).toEqual([
      { by: alex, answer: 'approve', atMs: nowMs },
    ]);
    expect(world.sentDecisions).toEqual([
      {
        token: 'token',
        answer: {
          answer: 'approved',
          approvalId: id,
          by: [alex],
          sentence: wording('alex'),
        },
      },
    ]);
    expect(world.measured.figures).toEqual(['ApprovalWaitMs 90000']);
  });
  test('waits for a different approver if two are needed', async () => {
    const world = withOpenRequest({ quorum: 2, createdAtMs: nowMs + 5 });
    expect(await submit(world, alex)).toMatchObject({ state: 'pending', counted: 1, quorum: 2 });
    expect([world.sentDecisions, world.measured.figures]).toEqual([[], []]);
    await expect(submit(world, alex.replace('/approver/', '/Approver2/'))).rejects.toMatchObject({
      code: 'ApproverNotAllowed',
    });
    expect(await submit(world, sam)).toMatchObject({ state: 'approved', counted: 2 });
    expect(world.sentDecisions[0]?.answer).toMatchObject({
      by: [alex, sam],
      sentence: wording('alex', 'sam'),
    });
    // The other machine's clock was ahead.
    expect(world.measured.figures).toEqual(['ApprovalWaitMs 0']);
  });
  test('that denies closes the request despite earlier approvals', async () => {
    const world = withOpenRequest({
      quorum: 3,
      decisions: [{ by: sam, answer: 'approve', atMs: 1 }],
    });
    expect(await submit(world, alex, { answer: 'deny' })).toMatchObject({
      state: 'denied',
      counted: 1,
      quorum: 3,
    });
    expect(world.sentDecisions[0]?.answer).toEqual({
      answer: 'denied',
      approvalId: id,
      by: [sam, alex],
      sentence: wording('sam', 'alex'),
    });
    expect(world.measured.figures).toEqual([]);
  });
  test('on an attestation stores the statement', async () => {
    const world = stopSigning(withOpenRequest(attestation));
    await expect(submit(world, alex, { purpose: 'attestation' })).rejects.toMatchObject({
      code: 'ApprovalInvalid',
      message: wording(),
    });
    expect(world.sentDecisions).toEqual([]);
    expect(
      await submit(world, alex, { purpose: 'attestation', statement: 'I cut the power of amber.' }),
    ).toMatchObject({ state: 'approved' });
    expect(world.approvals.get(id)?.decisions[0]?.statement).toBe('I cut the power of amber.');
  });
  test('with very long approver names still produces a message that the workflow accepts', async () => {
    const by = (name: string): string =>
      `arn:aws:sts::123456789012:assumed-role/approver/${name.repeat(1_500)}`;
    const world = withOpenRequest({
      quorum: 2,
      decisions: [{ by: by('a'), answer: 'approve', atMs: 1 }],
    });
    expect((await submit(world, by('b'))).sentence.length).toBeLessThanOrEqual(2_000);
    expect(world.sentDecisions[0]?.answer['sentence']).toHaveLength(2_000);
  });
});

describe('refused decisions', () => {
  test.each<
    [
      string,
      string,
      Partial<DecisionRequest>,
      Parameters<typeof makeApproval>[0],
      Record<string, unknown>,
    ]
  >([
    [
      'another plan',
      alex,
      { plan: 'e'.repeat(12) },
      {},
      {
        code: 'PlanChanged',
        message: wording('eeeeeeeeeeee', 'ffffffffffff'),
        field: 'plan',
        fix: wording('baton approve hub-1 --plan ffffffffffff'),
      },
    ],
    [
      'more digits than the plan agrees with',
      alex,
      { plan: `${'f'.repeat(63)}e` },
      {},
      { code: 'PlanChanged' },
    ],
    [
      'the requester',
      robin,
      {},
      { approvers: ['role/approver', 'role/requester'] },
      { code: 'ApproverNotAllowed', fix: 'baton status hub-1' },
    ],
    [
      'the requester in another role',
      robin.replace('/requester/', '/approver/'),
      {},
      {},
      { code: 'ApproverNotAllowed' },
    ],
    ['a stranger', 'arn:aws:iam::123456789012:user/eve', {}, {}, { code: 'ApproverNotAllowed' }],
    ['an answer after its time', alex, {}, { expiresAtMs: nowMs }, { code: 'ApprovalExpired' }],
    [
      'an answer to what another person closed',
      alex,
      {},
      { state: 'approved', decisions: [{ by: sam, answer: 'approve', atMs: 1 }] },
      { code: 'ApprovalInvalid' },
    ],
    [
      'an answer to what nobody closed',
      alex,
      {},
      { state: 'expired', decisions: [{ by: alex, answer: 'approve', atMs: 1 }] },
      { code: 'ApprovalInvalid' },
    ],
    [
      'a change of mind',
      alex,
      { answer: 'deny' },
      { quorum: 2, decisions: [{ by: alex, answer: 'approve', atMs: 1 }] },
      { code: 'ApprovalInvalid' },
    ],
    [
      'another statement',
      alex,
      { statement: 'b' },
      { quorum: 2, decisions: [{ by: alex, answer: 'approve', statement: 'a', atMs: 1 }] },
      { code: 'ApprovalInvalid' },
    ],
    [
      'the other purpose',
      alex,
      { purpose: 'attestation', statement: 'x' },
      {},
      {
        code: 'ApprovalUnknown',
        message: wording(v),
        fix: 'baton status hub-1',
      },
    ],
  ])('%s is refused, with no write and no notification', async (_, by, input, record, failure) => {
    const world = withOpenRequest(record);
    const before = world.approvals.get(id);
    await expect(submit(world, by, input)).rejects.toMatchObject(failure);
    expect(world.approvals.get(id)).toEqual(before);
    expect([world.sentDecisions, world.measured.figures]).toEqual([[], []]);
  });
  test('a decision for a record other than the pending one is refused, whatever its plan', async () => {
    const world = withOpenRequest();
    await expect(
      recordDecision({ by: alex, request: approval, id: 'b'.repeat(32) }, world.deps(), never),
    ).rejects.toMatchObject({ code: 'ApprovalUnknown', message: wording() });
    expect(world.approvals.get(id)?.decisions).toEqual([]);
    expect(
      await recordDecision({ by: alex, request: approval, id }, world.deps(), never),
    ).toMatchObject({
      state: 'approved',
    });
  });
  test('a decision is refused if approval was never requested', async () => {
    await expect(submit(new FakeWorld(), alex)).rejects.toMatchObject({ code: 'ApprovalUnknown' });
  });
  test('a decision that the table rejected sends no notification', async () => {
    const world = withOpenRequest();
    const deps = world.deps();
    vi.spyOn(deps.approvals, 'decide').mockRejectedValue(
      new BatonError('LeaseUnreachable', 'no answer', { fix: 'Again.' }),
    );
    await expect(
      recordDecision({ by: alex, request: approval }, deps, never),
    ).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(world.sentDecisions).toEqual([]);
  });
});

describe('a repeated decision', () => {
  test('is delivered to the execution if the first delivery failed, and is not counted twice', async () => {
    const world = withOpenRequest({ createdAtMs: nowMs - 7 });
    world.sendErrors = [lost];
    await expect(submit(world, alex)).rejects.toMatchObject({ code: 'WorkflowFailed' });
    expect([world.sentDecisions, world.approvals.get(id)?.state]).toEqual([[], 'approved']);
    await expect(submit(world, alex, { answer: 'deny' })).rejects.toMatchObject({
      code: 'ApprovalInvalid',
      message: wording(),
    });
    await expect(submit(world, sam)).rejects.toMatchObject({ code: 'ApprovalInvalid' });
    const result: unknown = await submit(world, alex).catch((error: unknown) => error);
    expect(result).toMatchObject({ state: 'approved', counted: 1 });
    expect(world.sentDecisions.length).toBe(1);
    expect(world.approvals.get(id)?.decisions.length).toBe(1);
    expect(world.measured.figures).toEqual(['ApprovalWaitMs 7']);
  });
  test('is reported as counted if the execution already has it', async () => {
    const world = withOpenRequest();
    await submit(world, alex);
    world.sendErrors = [expired];
    expect(await submit(world, alex)).toMatchObject({ state: 'approved', counted: 1 });
    expect(world.approvals.get(id)?.version).toBe(2);
  });
  test('is counted once and reported again while other approvals are pending', async () => {
    const world = withOpenRequest({ quorum: 2 });
    const first = await submit(world, alex);
    expect(await submit(world, alex)).toEqual(first);
    expect(world.approvals.get(id)).toMatchObject({ version: 2, decisions: [{ by: alex }] });
    expect(world.sentDecisions).toEqual([]);
  });
  test('from an approver who was not the last delivers nothing', async () => {
    const world = withOpenRequest({ quorum: 2 });
    await submit(world, alex);
    await submit(world, sam);
    await expect(submit(world, alex)).rejects.toMatchObject({ code: 'ApprovalInvalid' });
    expect(world.sentDecisions.length).toBe(1);
  });
});

describe('approvers are notified of a decision', () => {
  const withNotices = (options: Parameters<typeof makeApproval>[0] = {}) => {
    const world = withOpenRequest(options);
    const notices: Notice[] = [];
    const send = async (notice: Notice): Promise<boolean> => notices.push(notice) > 0;
    const submitting = (by: string, request: Partial<DecisionRequest> = {}) =>
      recordDecision(
        { by, request: { ...approval, ...request } },
        { ...world.deps(), notify: { send } },
        never,
      );
    return { world, notices, giving: submitting };
  };
  test('once, with the details of the request', async () => {
    const { notices, giving: submitting } = withNotices({ quorum: 2 });
    await submitting(alex);
    await submitting(alex);
    expect(notices).toEqual([
      {
        kind: 'answered',
        scope: { chain: 'cometbft hub', validators: [v] },
        page: id,
        over: false,
        validator: v,
        execution: run('one'),
        subject: wording('hub-1', 'pending'),
        message: wording('alex', 'hub-1'),
      },
    ]);
    await submitting(sam, { answer: 'deny' });
    expect(notices.map(({ subject }) => subject)).toEqual([
      wording('hub-1', 'pending'),
      wording('hub-1', 'denied'),
    ]);
  });
  test('even if the execution is unreachable, but not for a refused decision', async () => {
    const { world, notices, giving: submitting } = withNotices();
    await expect(submitting(robin)).rejects.toMatchObject({ code: 'ApproverNotAllowed' });
    expect(notices).toEqual([]);
    world.sendErrors = [lost];
    await expect(submitting(alex)).rejects.toBe(lost);
    expect(notices.map(({ subject }) => subject)).toEqual([wording('hub-1', 'approved')]);
  });
  test('and the decision counts even if the notification fails', async () => {
    const world = withOpenRequest();
    const mute = { ...world.deps(), notify: { send: async () => false } };
    expect(await recordDecision({ by: alex, request: approval }, mute, never)).toMatchObject({
      state: 'approved',
    });
    expect(world.sentDecisions.length).toBe(1);
  });
});

describe('an attestation is checked against the chain', () => {
  const input = {
    purpose: 'attestation',
    statement: 'I cut the power of amber at the PDU.',
  } as const;
  const attest = (world: FakeWorld, options: Partial<DecisionRequest> = {}) =>
    world.clock.run(submit(world, alex, { ...input, ...options }));
  /** One block per second. */
  const moving = (world: FakeWorld, observe: FakeWorld['observe']): FakeWorld => {
    Object.defineProperty(world, 'head', {
      get: () => 100 + Math.floor(world.clock.monotonicMs() / 1_000),
    });
    world.observe = observe;
    return world;
  };

  test('it is refused while the validator signs, naming the vantage and the risk', async () => {
    const world = moving(withOpenRequest(attestation), (vantage) =>
      vantage === 'west' ? 'signing' : 'failing',
    );
    await expect(attest(world)).rejects.toMatchObject({
      code: 'HolderSigns',
      message: wording('hub-1', 'amber', 'west'),
      fix: wording('amber', 15, 'baton attest hub-1'),
    });
    expect([world.approvals.get(id)?.decisions, world.sentDecisions]).toEqual([[], []]);
  });
  test('the same statement is accepted once a second probe shows that signing has stopped', async () => {
    let signs = true;
    const world = moving(withOpenRequest(attestation), () => (signs ? 'signing' : 'failing'));
    await expect(attest(world)).rejects.toMatchObject({ code: 'HolderSigns' });
    signs = false;
    expect(await attest(world)).toMatchObject({ state: 'approved' });
  });
  test('a single probe is not enough, even without signatures', async () => {
    const world = withOpenRequest(attestation);
    world.observe = () => 'failing';
    await expect(attest(world)).rejects.toMatchObject({
      code: 'HolderSigns',
      message: wording('amber'),
    });
  });
  test.each<[string, FakeWorld['observe']]>([
    ['that stands still', () => 'halted'],
    ['that nobody sees', () => 'unobservable'],
  ])(
    'a chain %s confirms nothing, so the statement counts only if it acknowledges that',
    async (_, observe) => {
      const world = withOpenRequest(attestation);
      if (observe('east') === 'unobservable') world.head = null;
      world.observe = observe;
      const refusal = (await attest(world).catch((error: unknown) => error)) as BatonError;
      expect(refusal).toMatchObject({
        code: 'ProbeFailed',
        message: wording(),
      });
      expect(refusal.fix).toEqual(wording('baton attest hub-1'));
      expect(world.approvals.get(id)?.decisions).toEqual([]);
      expect(
        await attest(world, { statement: `${input.statement} Chain not seen.` }),
      ).toMatchObject({ state: 'approved' });
    },
  );
  test('a statement with that acknowledgement is still refused while the chain shows a signature', async () => {
    const world = moving(withOpenRequest(attestation), () => 'signing');
    await expect(
      attest(world, { statement: `${input.statement} Chain not seen.` }),
    ).rejects.toMatchObject({ code: 'HolderSigns' });
  });
  test('a vantage that stops responding does not invalidate what it showed', async () => {
    const world = withOpenRequest(attestation);
    let probes = 0;
    world.observe = () => ((probes += 1) <= 2 ? 'signing' : 'unobservable');
    Object.defineProperty(world, 'head', { get: () => (probes <= 2 ? 100 : null) });
    await expect(
      attest(world, { statement: `${input.statement} Chain not seen.` }),
    ).rejects.toMatchObject({ code: 'HolderSigns' });
  });
  test('a denial needs neither a statement nor a probe', async () => {
    const world = moving(withOpenRequest(attestation), () => 'signing');
    expect(await attest(world, { answer: 'deny', statement: undefined })).toMatchObject({
      state: 'denied',
    });
  });
  test('the same statement after a lost response needs no further probe', async () => {
    const world = stopSigning(withOpenRequest(attestation));
    world.sendErrors = [lost];
    await expect(attest(world)).rejects.toMatchObject({ code: 'WorkflowFailed' });
    world.observe = () => 'signing';
    expect(await attest(world)).toMatchObject({ state: 'approved', counted: 1 });
  });
  test('a vantage that ran out of time does not count as seeing nothing, and the terminal allows more time', async () => {
    const world = withOpenRequest(attestation);
    const deps = world.deps();
    const probe: typeof deps.chains.probe = (_config, _vantage, before, signal) =>
      new Promise((resolve) => {
        signal.addEventListener('abort', () => {
          resolve(unobservable('TimeoutError', before));
        });
      });
    const request = { ...approval, ...input, statement: `${input.statement} Chain not seen.` };
    const submitWithin = (probeMs: number) =>
      world.clock.run(
        recordDecision(
          { by: alex, request, probeMs: durationMs(probeMs) },
          { ...deps, chains: { ...deps.chains, probe } },
          never,
        ),
      );
    await expect(submitWithin(1_800)).rejects.toMatchObject({
      code: 'ProbeFailed',
      fix: wording('baton attest hub-1'),
    });
    expect(await submitWithin(10_000)).toMatchObject({ state: 'approved' });
  });
  test('a decision that expired while the chain was being probed does not count', async () => {
    const world = moving(
      withOpenRequest({ ...attestation, expiresAtMs: nowMs + 2_000 }),
      () => 'failing',
    );
    await expect(attest(world)).rejects.toMatchObject({ code: 'ApprovalExpired' });
    expect([world.approvals.get(id)?.decisions, world.sentDecisions]).toEqual([[], []]);
  });
  test('an unauthorized caller triggers no probe', async () => {
    const world = moving(withOpenRequest(attestation), () => {
      throw new Error('looked');
    });
    await expect(
      world.clock.run(submit(world, 'arn:aws:iam::123456789012:user/eve', input)),
    ).rejects.toMatchObject({ code: 'ApproverNotAllowed' });
  });
});
