import { describe, expect, test } from 'vitest';
import type { DecisionRequest } from '../../core/approvals/decision.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { formatAttempt } from '../../core/view/attempt.ts';
import {
  alex,
  amber,
  fencing,
  makeApproval,
  makeConfig,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { FakeWorld, never, verdictRequest } from '../../test/support/deps.ts';
import { call, failingWorld, fenceInput } from '../../test/support/failover.ts';
import { stopSigning } from '../../test/support/cli/stop-signing.ts';
import { wording, errorNamed } from '../../test/support/message-matchers.ts';
import { assess } from '../failover/assess.ts';
import { conclude } from '../failover/conclude.ts';
import { fence } from '../failover/fence.ts';
import { takeTerm } from '../failover/take-term.ts';
import { recordDecision } from './record-decision.ts';

/** The stack parameter SingleOperator, in each function that counts or checks a decision. */

const id = 'a'.repeat(32);
const robinAsApprover = alex.replace('alex', 'robin');
const cause = { kind: 'operator', by: robin, reason: 'It is down.' } as const;
const statement = 'I pulled the plug of amber.';
const attestation = {
  purpose: 'attestation',
  term: t(2),
  node: amber,
  sentence: `Nothing proves that amber (${amber}) cannot sign for hub-1.`,
} as const;

const withRequest = (
  singleOperator: boolean,
  record: Partial<ApprovalRecord> = {},
  world = new FakeWorld(),
): FakeWorld => {
  world.singleOperator = singleOperator;
  world.approvals.set(id, makeApproval({ requester: robin, expiresAtMs: 2e12, ...record }));
  return world;
};
const answer = (world: FakeWorld, request: Partial<DecisionRequest> = {}, by = robinAsApprover) =>
  recordDecision(
    {
      by,
      request: {
        validator: v,
        purpose: 'approval',
        answer: 'approve',
        plan: 'f'.repeat(12),
        ...request,
      },
    },
    world.deps(),
    never,
  );

describe('the requester’s own approval', () => {
  test('counts, and the execution and the notice call it self-approved', async () => {
    const world = withRequest(true);
    const { state, sentence } = await answer(world);
    expect([state, sentence]).toEqual(['approved', wording()]);
    expect(world.sentDecisions).toMatchObject([{ answer: { sentence: wording('robin') } }]);
  });

  test.each<[string, boolean, Partial<ApprovalRecord>, string]>([
    ['by default', false, {}, 'ApproverNotAllowed'],
    ['with a quorum of two', true, { quorum: 2 }, 'ApproverNotAllowed'],
    ['from someone who is no approver', true, { approvers: ['user/sam'] }, 'ApproverNotAllowed'],
    ['for another plan', true, { planHash: 'e'.repeat(64) }, 'PlanChanged'],
    ['after the deadline', true, { expiresAtMs: 1 }, 'ApprovalExpired'],
  ])('is refused %s', async (_, singleOperator, record, code) => {
    const world = withRequest(singleOperator, record);
    await expect(answer(world)).rejects.toThrow(errorNamed(code));
    expect(world.sentDecisions).toEqual([]);
  });
});

describe('TakeTerm', () => {
  const plan = async () => {
    const world = failingWorld();
    world.config = makeConfig({ policy: { mode: 'approve', approvers: ['role/approver'] } });
    world.singleOperator = true;
    const found = await call(world, assess, { ...verdictRequest, cause });
    if (found.decision !== 'proceed') throw new Error(found.code);
    const { planHash } = found;
    withRequest(true, { planHash, execution: (found.plan as Plan).execution }, world);
    const take = () =>
      call(world, takeTerm, { plan: found.plan as Plan, planHash, approvalId: id });
    return { world, take, approve: (by?: string) => answer(world, { plan: planHash }, by) };
  };

  test('still waits for the approval, and records that it was the requester’s', async () => {
    const { take, approve } = await plan();
    await expect(take()).rejects.toThrow(errorNamed('ApprovalInvalid'));
    await approve();
    expect(await take()).toMatchObject({ state: 'taken', selfApproved: true });
  });

  test('does not call another operator’s approval self-approved', async () => {
    const { take, approve } = await plan();
    await approve(alex);
    expect(await take()).not.toHaveProperty('selfApproved');
  });

  test('refuses a stored self-approval once the parameter is off', async () => {
    const { world, take, approve } = await plan();
    await approve();
    world.singleOperator = false;
    await expect(take()).rejects.toThrow(errorNamed('ApprovalInvalid'));
  });
});

describe('the requester’s own attestation', () => {
  const attest = (world: FakeWorld) =>
    world.clock.run(answer(world, { purpose: 'attestation', statement }));

  test('is refused until the chain has been silent for long enough', async () => {
    const world = withRequest(true, attestation);
    world.observe = () => 'failing';
    await expect(attest(world)).rejects.toMatchObject({
      code: 'HolderSigns',
    });
  });

  test.each([true, false])('is a proof only while the parameter is on: %s', async (isOn) => {
    const world = stopSigning(withRequest(true, attestation));
    world.config = makeConfig({
      policy: {
        approvers: ['role/approver'],
        evidence: ['attested'],
        assumptions: { attested: 'Whoever attests has pulled the plug.' },
      },
    });
    await attest(world);
    world.lease = fencing();
    world.singleOperator = isOn;
    await call(world, fence, { ...fenceInput, approvalId: id });
    expect(world.lease.evidence?.how).toEqual(isOn ? wording(statement) : undefined);
  });
});

test.each(['approve', 'deny'] as const)(
  'the history shows the requester’s answer %s',
  async (given) => {
    const world = withRequest(true);
    await answer(world, { answer: given });
    const end = {
      end: 'Reinstated',
      what: 'amber signs again.',
      thrown: null,
      next: 'baton status hub-1',
    };
    await call(world, conclude, {
      ...end,
      validator: v,
      execution: run('one'),
      cause,
      answeredBy: [robinAsApprover],
    });
    const attempts = await world.records.journal.readAttempts(v);
    expect(attempts.flatMap(formatAttempt).join('\n')).toEqual(wording('robin'));
  },
);
