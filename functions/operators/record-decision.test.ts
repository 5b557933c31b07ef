import { describe, expect, test } from 'vitest';
import { unobservable } from '../../chains/probe.ts';
import { BatonError } from '../../core/errors.ts';
import type { DecisionRequest } from '../../core/approvals/answer.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { durationMs } from '../../core/safety/time.ts';
import { alex, amber, recordOf, robin, run, sam, t, v } from '../../test/support/core.ts';
import { never, World } from '../../test/support/deps.ts';
import { stopped } from '../../test/support/stopped.ts';
import { recordDecision } from './record-decision.ts';

const id = 'a'.repeat(32);
const later = 2_000_000_000_000;
const nowMs = 1_700_000_000_000;
const yes: DecisionRequest = {
  validator: v,
  purpose: 'approval',
  answer: 'approve',
  plan: 'f'.repeat(12),
};
const waiting = (of: Parameters<typeof recordOf>[0] = {}): World => {
  const world = new World();
  world.approvals.set(id, recordOf({ expiresAtMs: later, ...of }));
  return world;
};
const give = (world: World, by: string, of: Partial<DecisionRequest> = {}) =>
  recordDecision({ by, request: { ...yes, ...of } }, world.deps(), never);
/** As RequestApproval writes it. */
const attestation = {
  purpose: 'attestation',
  term: t(2),
  node: amber,
  sentence: `Nothing proves that amber (${amber}) cannot sign for hub-1.`,
} as const;
const lost = new BatonError('WorkflowFailed', 'no answer', { fix: 'Answer again.' });
const over = new BatonError('ApprovalExpired', 'the execution no longer waits for this answer', {
  fix: 'baton status',
});

describe('an answer', () => {
  test('that completes the quorum closes the record, and then tells the execution', async () => {
    const world = waiting({ createdAtMs: nowMs - 90_000 });
    expect(await give(world, alex)).toEqual({
      state: 'approved',
      counted: 1,
      quorum: 1,
      execution: run('one'),
      validator: v,
      sentence: `${alex} answers approve to the approval of hub-1: 1 of 1, approved.`,
    });
    expect(world.approvals.get(id)?.decisions).toEqual([
      { by: alex, answer: 'approve', atMs: nowMs },
    ]);
    expect(world.handed).toEqual([
      {
        token: 'token',
        answer: {
          answer: 'approved',
          approvalId: id,
          by: [alex],
          sentence: 'Approved by alex.',
        },
      },
    ]);
    expect(world.measured.figures).toEqual(['ApprovalWaitMs 90000']);
  });
  test('of two needed waits for the second, of another person', async () => {
    const world = waiting({ quorum: 2, createdAtMs: nowMs + 5 });
    expect(await give(world, alex)).toMatchObject({ state: 'pending', counted: 1, quorum: 2 });
    expect([world.handed, world.measured.figures]).toEqual([[], []]);
    await expect(give(world, alex.replace('/approver/', '/Approver2/'))).rejects.toMatchObject({
      code: 'ApproverNotAllowed',
    });
    expect(await give(world, sam)).toMatchObject({ state: 'approved', counted: 2 });
    expect(world.handed[0]?.answer).toMatchObject({
      by: [alex, sam],
      sentence: 'Approved by alex, sam.',
    });
    // The other machine's clock was ahead.
    expect(world.measured.figures).toEqual(['ApprovalWaitMs 0']);
  });
  test('that denies ends it, whatever was said before', async () => {
    const world = waiting({ quorum: 3, decisions: [{ by: sam, answer: 'approve', atMs: 1 }] });
    expect(await give(world, alex, { answer: 'deny' })).toMatchObject({
      state: 'denied',
      counted: 1,
      quorum: 3,
    });
    expect(world.handed[0]?.answer).toEqual({
      answer: 'denied',
      approvalId: id,
      by: [sam, alex],
      sentence: 'Denied by sam, alex.',
    });
    expect(world.measured.figures).toEqual([]);
  });
  test('to an attestation holds what was done', async () => {
    const world = stopped(waiting(attestation));
    await expect(give(world, alex, { purpose: 'attestation' })).rejects.toMatchObject({
      code: 'ApprovalInvalid',
      message: 'an attestation needs a statement of what was done',
    });
    expect(world.handed).toEqual([]);
    expect(
      await give(world, alex, { purpose: 'attestation', statement: 'I cut the power of amber.' }),
    ).toMatchObject({ state: 'approved' });
    expect(world.approvals.get(id)?.decisions[0]?.statement).toBe('I cut the power of amber.');
  });
  test('by very long names still tells a sentence that the workflow takes', async () => {
    const by = (name: string): string =>
      `arn:aws:sts::123456789012:assumed-role/approver/${name.repeat(1_500)}`;
    const world = waiting({ quorum: 2, decisions: [{ by: by('a'), answer: 'approve', atMs: 1 }] });
    expect((await give(world, by('b'))).sentence.length).toBeLessThanOrEqual(2_000);
    expect(world.handed[0]?.answer['sentence']).toHaveLength(2_000);
  });
});

describe('what does not count', () => {
  test.each<
    [
      string,
      string,
      Partial<DecisionRequest>,
      Parameters<typeof recordOf>[0],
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
        message: 'plan eeeeeeeeeeee is not the pending plan, which is ffffffffffff',
        field: 'plan',
        fix: 'Read the pending plan (baton status hub-1), then type: baton approve hub-1 --plan ffffffffffff',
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
      { code: 'ApproverNotAllowed', fix: 'x' },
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
        message: 'hub-1 is not waiting for an attestation',
        fix: 'baton status hub-1',
      },
    ],
  ])(
    '%s is refused, nothing is written and nobody is told',
    async (_, by, asked, record, failure) => {
      const world = waiting(record);
      const before = world.approvals.get(id);
      await expect(give(world, by, asked)).rejects.toMatchObject(failure);
      expect(world.approvals.get(id)).toBe(before);
      expect([world.handed, world.measured.figures]).toEqual([[], []]);
    },
  );
  test('an answer to another record than the one that waits is refused, whatever its plan', async () => {
    const world = waiting();
    await expect(
      recordDecision({ by: alex, request: yes, id: 'b'.repeat(32) }, world.deps(), never),
    ).rejects.toMatchObject({ code: 'ApprovalUnknown', message: 'this question is closed' });
    expect(world.approvals.get(id)?.decisions).toEqual([]);
    expect(await recordDecision({ by: alex, request: yes, id }, world.deps(), never)).toMatchObject(
      {
        state: 'approved',
      },
    );
  });
  test('an answer where nothing was ever asked is refused', async () => {
    await expect(give(new World(), alex)).rejects.toMatchObject({ code: 'ApprovalUnknown' });
  });
  test('an answer that the table did not take tells nobody', async () => {
    const world = waiting();
    const deps = world.deps();
    const approvals = Object.assign(Object.create(deps.approvals), {
      decide: async () => {
        throw new BatonError('LeaseUnreachable', 'no answer from the table', { fix: 'Again.' });
      },
    }) as typeof deps.approvals;
    await expect(
      recordDecision({ by: alex, request: yes }, { ...deps, approvals }, never),
    ).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(world.handed).toEqual([]);
  });
});

describe('the same answer again', () => {
  test('hands over what did not reach the execution, without counting anew', async () => {
    const world = waiting({ createdAtMs: nowMs - 7 });
    world.handOver = [lost];
    await expect(give(world, alex)).rejects.toMatchObject({ code: 'WorkflowFailed' });
    expect([world.handed, world.approvals.get(id)?.state]).toEqual([[], 'approved']);
    await expect(give(world, alex, { answer: 'deny' })).rejects.toMatchObject({
      code: 'ApprovalInvalid',
      message: 'it is approved already',
    });
    await expect(give(world, sam)).rejects.toMatchObject({ code: 'ApprovalInvalid' });
    const told: unknown = await give(world, alex).catch((error: unknown) => error);
    expect(told).toMatchObject({ state: 'approved', counted: 1 });
    expect(world.handed.length).toBe(1);
    expect(world.approvals.get(id)?.decisions.length).toBe(1);
    expect(world.measured.figures).toEqual(['ApprovalWaitMs 7']);
  });
  test('after the execution has it is told as counted', async () => {
    const world = waiting();
    await give(world, alex);
    world.handOver = [over];
    expect(await give(world, alex)).toMatchObject({ state: 'approved', counted: 1 });
    expect(world.approvals.get(id)?.version).toBe(2);
  });
  test('while others are waited for is counted once, and is told again', async () => {
    const world = waiting({ quorum: 2 });
    const first = await give(world, alex);
    expect(await give(world, alex)).toEqual(first);
    expect(world.approvals.get(id)).toMatchObject({ version: 2, decisions: [{ by: alex }] });
    expect(world.handed).toEqual([]);
  });
  test('of who was not the last hands over nothing', async () => {
    const world = waiting({ quorum: 2 });
    await give(world, alex);
    await give(world, sam);
    await expect(give(world, alex)).rejects.toMatchObject({ code: 'ApprovalInvalid' });
    expect(world.handed.length).toBe(1);
  });
});

describe('people are told that somebody has answered', () => {
  const withNotices = (of: Parameters<typeof recordOf>[0] = {}) => {
    const world = waiting(of);
    const notices: Notice[] = [];
    const send = async (notice: Notice): Promise<boolean> => notices.push(notice) > 0;
    const giving = (by: string, request: Partial<DecisionRequest> = {}) =>
      recordDecision(
        { by, request: { ...yes, ...request } },
        { ...world.deps(), notify: { send } },
        never,
      );
    return { world, notices, giving };
  };
  test('once, with what it is about', async () => {
    const { notices, giving } = withNotices({ quorum: 2 });
    await giving(alex);
    await giving(alex);
    expect(notices).toEqual([
      {
        kind: 'answered',
        page: id,
        over: false,
        validator: v,
        execution: run('one'),
        subject: 'Baton: approval of hub-1 is pending',
        message: `${alex} answers approve to the approval of hub-1: 1 of 2, pending.`,
      },
    ]);
    await giving(sam, { answer: 'deny' });
    expect(notices.map(({ subject }) => subject)).toEqual([
      'Baton: approval of hub-1 is pending',
      'Baton: approval of hub-1 is denied',
    ]);
  });
  test('also when the execution gives no answer, and not for an answer that is refused', async () => {
    const { world, notices, giving } = withNotices();
    await expect(giving(robin)).rejects.toMatchObject({ code: 'ApproverNotAllowed' });
    expect(notices).toEqual([]);
    world.handOver = [lost];
    await expect(giving(alex)).rejects.toBe(lost);
    expect(notices.map(({ subject }) => subject)).toEqual(['Baton: approval of hub-1 is approved']);
  });
  test('and an answer counts when they cannot be told', async () => {
    const world = waiting();
    const mute = { ...world.deps(), notify: { send: async () => false } };
    expect(await recordDecision({ by: alex, request: yes }, mute, never)).toMatchObject({
      state: 'approved',
    });
    expect(world.handed.length).toBe(1);
  });
});

describe('an attestation is held against what the chain shows', () => {
  const asked = {
    purpose: 'attestation',
    statement: 'I cut the power of amber at the PDU.',
  } as const;
  const attest = (world: World, of: Partial<DecisionRequest> = {}) =>
    world.clock.run(give(world, alex, { ...asked, ...of }));
  const stake =
    'If it can still sign, two nodes sign: the stake is slashed, and the validator may be shut out for good.';
  /** A block each second. */
  const moving = (world: World, observe: World['observe']): World => {
    Object.defineProperty(world, 'head', {
      get: () => 100 + Math.floor(world.clock.steadyMs() / 1_000),
    });
    world.observe = observe;
    return world;
  };

  test('while it signs nothing counts, and the person is told from where it was seen and what is at stake', async () => {
    const world = moving(waiting(attestation), (vantage) =>
      vantage === 'west' ? 'signing' : 'failing',
    );
    await expect(attest(world)).rejects.toMatchObject({
      code: 'HolderSigns',
      message: expect.stringMatching(
        /^hub-1 is still signing, so amber may be running\. The chain shows its signature at \d+, seen from west\. If it can/,
      ) as string,
      fix: 'Make sure that amber is off. Answer again in 15 s: baton attest hub-1',
    });
    expect([world.approvals.get(id)?.decisions, world.handed]).toEqual([[], []]);
  });
  test('a second look that shows that it has stopped lets the same words count', async () => {
    let signs = true;
    const world = moving(waiting(attestation), () => (signs ? 'signing' : 'failing'));
    await expect(attest(world)).rejects.toMatchObject({ code: 'HolderSigns' });
    signs = false;
    expect(await attest(world)).toMatchObject({ state: 'approved' });
  });
  test('one look is not enough, however silent it is', async () => {
    const world = waiting(attestation);
    world.observe = () => 'failing';
    await expect(attest(world)).rejects.toMatchObject({
      code: 'HolderSigns',
      message: `Baton cannot tell yet whether amber has stopped. It has not been silent for long enough to tell. ${stake}`,
    });
  });
  test.each<[string, World['observe'], RegExp]>([
    ['that stands still', () => 'halted', /The chain has halted\. east: halted west: halted/],
    ['that nobody sees', () => 'unobservable', /Too few vantages can tell whether it signs/],
  ])(
    'a chain %s clears nobody: the word of a person counts once they say to know it',
    async (_, observe, why) => {
      const world = waiting(attestation);
      if (observe('east') === 'unobservable') world.head = null;
      world.observe = observe;
      const refusal = (await attest(world).catch((error: unknown) => error)) as BatonError;
      expect(refusal).toMatchObject({
        code: 'ProbeFailed',
        message: expect.stringMatching(why) as string,
      });
      expect(refusal.message).toContain(stake);
      expect(refusal.fix).toBe(
        'Only if you have seen yourself that it is off: baton attest hub-1, and add the words "chain not seen" to what you did.',
      );
      expect(world.approvals.get(id)?.decisions).toEqual([]);
      expect(
        await attest(world, { statement: `${asked.statement} Chain not seen.` }),
      ).toMatchObject({ state: 'approved' });
    },
  );
  test('who says to know that the chain shows nothing is refused all the same while it shows a signature', async () => {
    const world = moving(waiting(attestation), () => 'signing');
    await expect(
      attest(world, { statement: `${asked.statement} Chain not seen.` }),
    ).rejects.toMatchObject({ code: 'HolderSigns' });
  });
  test('a vantage that falls silent takes nothing back', async () => {
    const world = waiting(attestation);
    let looks = 0;
    world.observe = () => ((looks += 1) <= 2 ? 'signing' : 'unobservable');
    Object.defineProperty(world, 'head', { get: () => (looks <= 2 ? 100 : null) });
    await expect(
      attest(world, { statement: `${asked.statement} Chain not seen.` }),
    ).rejects.toMatchObject({ code: 'HolderSigns' });
  });
  test('a denial needs neither words nor the chain', async () => {
    const world = moving(waiting(attestation), () => 'signing');
    expect(await attest(world, { answer: 'deny', statement: undefined as never })).toMatchObject({
      state: 'denied',
    });
  });
  test('the same words again, after their reply was lost, need no further look', async () => {
    const world = stopped(waiting(attestation));
    world.handOver = [lost];
    await expect(attest(world)).rejects.toMatchObject({ code: 'WorkflowFailed' });
    world.observe = () => 'signing';
    expect(await attest(world)).toMatchObject({ state: 'approved', counted: 1 });
  });
  test('a vantage that has no time to answer is not one that sees nothing: the terminal has the time', async () => {
    const world = waiting(attestation);
    const deps = world.deps();
    const look: typeof deps.chains.probe = (_config, _vantage, before, signal) =>
      new Promise((resolve) => {
        signal.addEventListener('abort', () => {
          resolve(unobservable('TimeoutError', before));
        });
      });
    const request = { ...yes, ...asked, statement: `${asked.statement} Chain not seen.` };
    const given = (lookMs: number) =>
      world.clock.run(
        recordDecision(
          { by: alex, request, probeMs: durationMs(lookMs) },
          { ...deps, chains: { ...deps.chains, probe: look } },
          never,
        ),
      );
    await expect(given(1_800)).rejects.toMatchObject({
      code: 'ProbeFailed',
      fix: 'Slack leaves too little time for this check. Answer at a terminal: baton attest hub-1',
    });
    expect(await given(10_000)).toMatchObject({ state: 'approved' });
  });
  test('an answer whose time ended while the chain was looked at does not count', async () => {
    const world = moving(waiting({ ...attestation, expiresAtMs: nowMs + 2_000 }), () => 'failing');
    await expect(attest(world)).rejects.toMatchObject({ code: 'ApprovalExpired' });
    expect([world.approvals.get(id)?.decisions, world.handed]).toEqual([[], []]);
  });
  test('a stranger makes nobody look at the chain', async () => {
    const world = moving(waiting(attestation), () => {
      throw new Error('looked');
    });
    await expect(
      world.clock.run(give(world, 'arn:aws:iam::123456789012:user/eve', asked)),
    ).rejects.toMatchObject({ code: 'ApproverNotAllowed' });
  });
});
