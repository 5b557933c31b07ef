import { describe, expect, test } from 'vitest';
import { alex, amber, makeApproval, robin, run, sam, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { countDecision, type DecideOutcome } from '../approvals/count-decision.ts';
import { parseAttestedNode } from '../compat/legacy-text.ts';
import {
  checkApproval,
  isApprover,
  getPrincipalName,
  type ApprovalRecord,
  type Decision,
} from './approval.ts';

const approvalBy = (by: string, options: Partial<Decision> = {}): Decision => ({
  by,
  answer: 'approve',
  atMs: 10,
  ...options,
});
type Refusal = Extract<DecideOutcome, { outcome: 'refused' }>;
const refused = (code: Refusal['code'], reason: string): Refusal => ({
  outcome: 'refused',
  code,
  reason,
});
const eve = 'arn:aws:iam::123456789012:user/eve';

/** The record as RequestApproval writes it. */
const attestation = (options: Partial<ApprovalRecord> = {}): ApprovalRecord =>
  makeApproval({
    purpose: 'attestation',
    node: amber,
    sentence: `Nothing proves that amber (${amber}) cannot sign for hub-1.`,
    ...options,
  });
const example = refused('ApprovalInvalid', wording());
const countedAs = (state: string) => ({ outcome: 'counted', record: { state } });

describe('counting a decision', () => {
  test('one approval meets a quorum of one', () => {
    expect(countDecision(makeApproval(), approvalBy(alex))).toMatchObject({
      outcome: 'counted',
      record: { state: 'approved', version: 2 },
    });
  });
  test('a quorum of two needs two different operators', () => {
    const first = countDecision(makeApproval({ quorum: 2 }), approvalBy(alex));
    expect(first).toMatchObject(countedAs('pending'));
    if (first.outcome !== 'counted') throw new Error('refused');
    expect(countDecision(first.record, approvalBy(alex))).toMatchObject({
      outcome: 'refused',
      code: 'ApprovalInvalid',
    });
    expect(
      countDecision(first.record, approvalBy(alex.replace('/approver/', '/Approver2/'))),
    ).toMatchObject({
      outcome: 'refused',
    });
    expect(countDecision(first.record, approvalBy(sam))).toMatchObject(countedAs('approved'));
  });
  test('one denial denies', () => {
    expect(
      countDecision(makeApproval({ quorum: 2 }), approvalBy(sam, { answer: 'deny' })),
    ).toMatchObject(countedAs('denied'));
  });
  test.each<[string, () => ApprovalRecord, Decision, DecideOutcome]>([
    [
      'a decision on a closed record',
      () => makeApproval({ state: 'approved' }),
      approvalBy(alex),
      refused('ApprovalInvalid', wording()),
    ],
    [
      'a decision at the deadline',
      () => makeApproval(),
      approvalBy(alex, { atMs: 1_000_000 }),
      refused('ApprovalExpired', wording()),
    ],
    [
      'a non-approver',
      () => makeApproval(),
      approvalBy(eve),
      refused('ApproverNotAllowed', wording(eve)),
    ],
    [
      'a denial by a non-approver',
      () => makeApproval(),
      approvalBy(eve, { answer: 'deny' }),
      refused('ApproverNotAllowed', wording(eve)),
    ],
    [
      'the requester',
      () => makeApproval({ approvers: ['role/requester'] }),
      approvalBy(robin),
      refused('ApproverNotAllowed', wording()),
    ],
    [
      'the requester by another role',
      () => makeApproval(),
      approvalBy(alex.replace('/alex', '/robin')),
      refused('ApproverNotAllowed', wording()),
    ],
    [
      'a second decision',
      () => makeApproval({ quorum: 2, decisions: [approvalBy(alex)] }),
      approvalBy(alex),
      refused('ApprovalInvalid', wording('alex')),
    ],
    [
      'a second decision by another role',
      () =>
        makeApproval({
          quorum: 2,
          decisions: [approvalBy(alex.replace('/approver/', '/other/')), approvalBy(sam)],
        }),
      approvalBy(alex),
      refused('ApprovalInvalid', wording('alex')),
    ],
    [
      'an attestation without a statement',
      () => makeApproval({ purpose: 'attestation' }),
      approvalBy(alex),
      refused('ApprovalInvalid', wording()),
    ],
    [
      'the line that was shown, pasted as it is',
      () => attestation(),
      approvalBy(alex, { statement: 'what you did' }),
      example,
    ],
    [
      'the same with the name in it',
      () => attestation(),
      approvalBy(alex, { statement: '“What you did” (amber)…' }),
      example,
    ],
    [
      'an attestation of too few letters',
      () => attestation(),
      approvalBy(alex, { statement: 'amber off' }),
      refused('ApprovalInvalid', wording('10')),
    ],
    [
      'an attestation for another node than the one that is fenced',
      () => attestation(),
      approvalBy(alex, { statement: 'I cut the power of birch at the PDU' }),
      refused('ApprovalInvalid', wording('amber', amber)),
    ],
  ])('%s is refused', (_, record, decision, expected) => {
    expect(countDecision(record(), decision)).toStrictEqual(expected);
  });
  test.each<[string, () => ApprovalRecord, Decision]>([
    [
      'a decision a millisecond before the deadline',
      () => makeApproval(),
      approvalBy(alex, { atMs: 999_999 }),
    ],
    [
      'an attestation with a statement',
      () => makeApproval({ purpose: 'attestation' }),
      approvalBy(alex, { statement: 'I pulled the plug.' }),
    ],
    [
      'an attestation that names the node',
      () => attestation(),
      approvalBy(alex, { statement: 'I cut the power of amber at the PDU' }),
    ],
    [
      'an attestation that names its id',
      () => attestation(),
      approvalBy(alex, { statement: `${amber} is terminated.` }),
    ],
    ['an approval without a statement', () => makeApproval(), approvalBy(alex)],
  ])('%s counts', (_, record, decision) => {
    const before = record();
    expect(countDecision(before, decision)).toStrictEqual({
      outcome: 'counted',
      record: { ...before, decisions: [decision], state: 'approved', version: 2 },
    });
  });
  test('the requester may deny, and a denial of an attestation needs no statement', () => {
    const record = makeApproval({ approvers: ['role/requester'], purpose: 'attestation' });
    expect(countDecision(record, approvalBy(robin, { answer: 'deny' }))).toMatchObject(
      countedAs('denied'),
    );
  });
  test('an earlier denial does not count towards the quorum', () => {
    const record = makeApproval({ quorum: 2, decisions: [approvalBy(alex, { answer: 'deny' })] });
    expect(countDecision(record, approvalBy(sam))).toMatchObject(countedAs('pending'));
  });
});

test('a second attester only needs a statement of their own', () => {
  const after = (first: Decision): DecideOutcome =>
    countDecision(
      attestation({ quorum: 2, decisions: [first] }),
      approvalBy(alex, { statement: 'I cut the power of amber at the PDU.' }),
    );
  expect(after(approvalBy(sam, { statement: 'I saw amber dark.' }))).toMatchObject(
    countedAs('approved'),
  );
  expect(after(approvalBy(sam, { answer: 'deny' }))).toMatchObject(countedAs('pending'));
});

test('a request from before an upgrade, which names its node only in its text, can still be decided', () => {
  const message = `Nothing proves that amber (${amber}) cannot sign for hub-1. State what you did so that it cannot (power cut, disk out).`;
  const before = makeApproval({ purpose: 'attestation', node: amber, sentence: message });
  expect(parseAttestedNode(before)).toEqual(['amber', amber]);
  expect(
    countDecision(before, approvalBy(alex, { statement: 'Power of amber cut at the PDU.' })),
  ).toMatchObject({
    outcome: 'counted',
  });
  expect([
    parseAttestedNode(makeApproval()),
    parseAttestedNode(makeApproval({ node: amber })),
  ]).toEqual([[], [amber]]);
});

describe('isApprover', () => {
  test.each([
    [['role/approver'], alex, true],
    [['role/other', 'role/approver'], alex, true],
    [[alex], alex, true],
    [['approver/alex'], alex, true],
    [['arn:aws:iam::123456789012:role/approver'], alex, true],
    [
      ['role/on-call+=,.@_1'],
      'arn:aws-us-gov:sts::123456789012:assumed-role/on-call+=,.@_1/kim+=,.@-_1',
      true,
    ],
    [
      ['on-call/kim+=,.@-_1'],
      'arn:aws-us-gov:sts::123456789012:assumed-role/on-call/kim+=,.@-_1',
      true,
    ],
    [
      ['role/AWSReservedSSO_OnCall_0123456789abcdef'],
      'arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_OnCall_0123456789abcdef/kim',
      true,
    ],
    [['user/kim'], 'arn:aws:iam::123456789012:user/kim', true],
    [['user/ops/kim+=,.@-_1'], 'arn:aws-cn:iam::123456789012:user/ops/kim+=,.@-_1', true],
    [['role/kim'], 'arn:aws:iam::123456789012:role/kim', true],
    [['role/approve'], alex, false],
    [['alex'], alex, false],
    [['undefined'], alex, false],
    [[], alex, false],
  ])('approvers %j and %s: %s', (approvers, arn, expected) => {
    expect(isApprover(approvers, arn)).toBe(expected);
  });
  const short = [
    'role/approver',
    'approver/alex',
    'user/kim',
    'role/kim',
    'arn:aws:iam::123456789012:role/approver',
    'arn:aws:iam::1:role/approver',
  ];
  test.each([
    'x arn:aws:sts::123456789012:assumed-role/approver/alex',
    'arn:aws:sts::123456789012:assumed-role/approver/alex x',
    'arn:!:sts::123456789012:assumed-role/approver/alex',
    'arn::sts::123456789012:assumed-role/approver/alex',
    'arn:aws:sts::1:assumed-role/approver/alex',
    'arn:aws:sts::12345678901x:assumed-role/approver/alex',
    'arn:aws:sts::123456789012:assumed-role/approver/',
    'arn:aws:sts::123456789012:assumed-role/approver/alex/x',
    'x arn:aws:iam::123456789012:user/kim',
    'arn:aws:iam::123456789012:user/kim x',
    'arn:!:iam::123456789012:user/kim',
    'arn:aws:iam::1:user/kim',
    'arn:aws:iam::12345678901x:user/kim',
    'arn:aws:iam::123456789012:group/kim',
  ])('%s matches only itself', (arn) => {
    expect(isApprover(short, arn)).toBe(false);
    expect(isApprover([arn], arn)).toBe(true);
  });
});

test('an operator is identified by the session name', () => {
  expect(getPrincipalName(alex)).toBe('alex');
  expect(getPrincipalName('kim')).toBe('kim');
});

type PlanFields = Parameters<typeof checkApproval>[0]['plan'];

describe('checkApproval', () => {
  const plan = {
    validator: v,
    execution: run('one'),
    cause: { by: robin },
    approval: { quorum: 1, approvers: ['role/approver'] },
  };
  const decision = makeApproval({ state: 'approved', decisions: [approvalBy(alex)] });
  const planHash = 'f'.repeat(64);
  test('accepts a record that approves exactly this plan', () => {
    expect(checkApproval({ record: decision, plan, planHash })).toEqual({ ok: true });
  });
  const other = { quorum: 1, approvers: ['role/other'] };
  const no = (): { ok: false; reason: string } => ({ ok: false, reason: wording() });
  test.each<
    [string, ApprovalRecord | undefined, PlanFields, string, { ok: false; reason: string }]
  >([
    ['no record', undefined, plan, planHash, no()],
    ['a pending one', { ...decision, state: 'pending' }, plan, planHash, no()],
    ['an attestation', { ...decision, purpose: 'attestation' }, plan, planHash, no()],
    ['another plan', decision, plan, 'e'.repeat(64), no()],
    ['another execution', decision, { ...plan, execution: run('two') }, planHash, no()],
    ['another validator', decision, { ...plan, validator: 'hub-2' }, planHash, no()],
    ['an approver who is not in the plan', decision, { ...plan, approval: other }, planHash, no()],
    [
      'a requester who approves',
      { ...decision, decisions: [approvalBy(robin)] },
      { ...plan, approval: { quorum: 1, approvers: ['role/requester'] } },
      planHash,
      no(),
    ],
    [
      'a denial',
      { ...decision, decisions: [approvalBy(alex, { answer: 'deny' })] },
      plan,
      planHash,
      no(),
    ],
    [
      'one operator twice, by two roles',
      {
        ...decision,
        decisions: [approvalBy(alex), approvalBy(alex.replace('/approver/', '/other/'))],
      },
      { ...plan, approval: { quorum: 2, approvers: ['role/approver', 'role/other'] } },
      planHash,
      no(),
    ],
  ])('rejects %s', (_, record, options, hash, expected) => {
    expect(checkApproval({ record, plan: options, planHash: hash })).toStrictEqual(expected);
  });
  test('accepts two approvals for a quorum of two', () => {
    const two = { ...decision, decisions: [approvalBy(alex), approvalBy(sam)] };
    expect(
      checkApproval({
        record: two,
        plan: { ...plan, approval: { quorum: 2, approvers: ['role/approver'] } },
        planHash,
      }),
    ).toEqual({ ok: true });
  });
});

test.each([
  ['arn:aws:iam::123456789012:role/aws-reserved/sso.amazonaws.com/eu-west-1/SSO_1', 'aws', true],
  ['role/team/SSO_1', 'aws', true],
  ['arn:aws-us-gov:iam::123456789012:role/SSO_1', 'aws-us-gov', true],
  ['arn:aws:iam::123456789012:role/SSO_1', 'aws-us-gov', true],
  ['arn:aws:iam::999999999999:role/team/SSO_1', 'aws', false],
  ['role/SSO_1/other', 'aws', false],
  ['user/team/SSO_1', 'aws', false],
])('approver %s matches a session of role SSO_1 in %s: %s', (approver, partition, matches) => {
  expect(isApprover([approver], `arn:${partition}:sts::123456789012:assumed-role/SSO_1/kim`)).toBe(
    matches,
  );
});

test('a role with a path matches its own ARN', () => {
  const arn = 'arn:aws:iam::123456789012:role/team/ops';
  expect(isApprover([arn], arn)).toBe(true);
});

test.each([
  ['AWSReservedSSO_on_call_0123456789abcdef', true],
  ['AWSReservedSSO_on_call_fedcba9876543210', true],
  ['AWSReservedSSO_on_call_x_0123456789abcdef', false],
  ['AWSReservedSSO_on_0123456789abcdef_call', false],
  ['myAWSReservedSSO_on_call_0123456789abcdef', false],
  ['AWSReservedSSO_on_call_0', false],
  ['on_call', false],
])('role %s belongs to the permission set on_call: %s', (role, matches) => {
  expect(
    isApprover(['permission-set/on_call'], `arn:aws:sts::123456789012:assumed-role/${role}/alex`),
  ).toBe(matches);
});
