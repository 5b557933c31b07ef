import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  proof,
  robin,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import {
  parseCallerRole,
  mayApply,
  mayStart,
  decideNextStep,
  onlyAddsNode,
  describeApproval,
  describeWatermark,
  type RecoveryState,
} from './next-step.ts';
import { linesWith } from '../../../test/support/cli/messages.ts';

const recoveryState = (options: Partial<RecoveryState> = {}): RecoveryState => ({
  validator: v,
  to: { name: 'birch', id: birch },
  lease: makeLease(),
  running: null,
  paused: null,
  prospects: [
    { kind: 'powered-off', outlook: 'expected', sentence: 'EC2 shows it as terminated.' },
  ],
  changes: [],
  notReady: null,
  blocked: null,
  ...options,
});
const withoutProof = {
  prospects: [{ kind: 'relinquished', outlook: 'returns', sentence: 'It is silent.' }],
} as const;

describe('the caller’s role', () => {
  const sts = 'arn:aws:sts::123456789012:assumed-role/';
  test.each([
    [`${sts}baton-requester/robin`, 'requester'],
    [`${sts}baton-approver/alex`, 'approver'],
    [`${sts}baton-custodian/kim`, 'custodian'],
    [`${sts}baton-deployer/dee`, 'deployer'],
    [`${sts}AWSReservedSSO_baton-custodian_0123456789abcdef/kim`, 'custodian'],
    [`${sts}AWSReservedSSO_baton-custodian_0123456789abcde/kim`, 'other'],
    [`${sts}other-custodian/kim`, 'other'],
    [`${sts}xbaton-custodian/kim`, 'other'],
    [`${sts}baton-custodian-2/kim`, 'other'],
    [`${sts}baton-custodian`, 'other'],
    [`${sts}admin/baton-custodian/x`, 'other'],
    [`${sts}baton-custodian/kim/x`, 'other'],
    [`${sts}admin/baton-custodian`, 'other'],
    ['arn:aws:iam::123456789012:user/baton-custodian', 'other'],
    ['arn:aws:iam::123456789012:root', 'other'],
  ] as const)('%s: %s', (arn, role) => {
    expect(parseCallerRole(arn, 'baton')).toBe(role);
  });
  test.each([
    ['requester', false, true],
    ['approver', false, false],
    ['custodian', true, false],
    ['deployer', false, false],
    ['operator', true, true],
    ['other', true, true],
  ] as const)('%s may apply: %s, may start: %s', (role, applies, starts) => {
    expect([mayApply(role), mayStart(role)]).toEqual([applies, starts]);
  });
});

describe('a file that only adds the node', () => {
  const added = { op: '+', path: 'nodes.birch.id' };
  test.each<[string, { op: string; path: string }[], boolean]>([
    ['its fields', [added, { op: '+', path: 'nodes.birch.power' }], true],
    ['nothing', [], false],
    ['another node too', [added, { op: '+', path: 'nodes.cedar.id' }], false],
    ['a node whose name begins like it', [{ op: '+', path: 'nodes.birch-2.id' }], false],
    ['a changed field of it', [added, { op: '~', path: 'nodes.birch.power' }], false],
    ['a policy', [added, { op: '+', path: 'policy.evidence' }], false],
  ])('%s', (_, fields, only) => {
    expect(onlyAddsNode(fields, 'birch')).toBe(only);
  });
});

describe('the next step', () => {
  test('is to start if the machine is ready and a proof is possible', () => {
    expect(decideNextStep(recoveryState())).toEqual({ step: 'start' });
  });
  test('is to wait while the machine is not ready', () => {
    expect(decideNextStep(recoveryState({ notReady: 'it is not synced' }))).toEqual({
      step: 'wait',
      reason: 'it is not synced',
    });
  });
  test('is to refuse, without waiting, if the machine is drained', () => {
    const next = 'baton drain birch --undo';
    const unavailable = { code: 'Drained' as const, reason: 'its machine is drained', next };
    expect(decideNextStep(recoveryState({ unavailable }))).toMatchSnapshot({
      step: 'refuse',
      code: 'MachineUnavailable',
      fix: next,
    });
  });
  test('is to refuse, without waiting, if no proof is possible', () => {
    expect(
      decideNextStep(recoveryState({ ...withoutProof, notReady: 'it is not synced' })),
    ).toMatchSnapshot({ step: 'refuse', code: 'EvidenceImpossible' });
    expect(
      decideNextStep(recoveryState({ ...withoutProof, changes: ['power: true.', 'attested.'] })),
    ).toMatchSnapshot({ step: 'refuse', code: 'EvidenceImpossible' });
  });
  test('is to start if an earlier execution has recorded a proof', () => {
    const lease = makeLease({ phase: 'FENCED', evidence: proof() });
    expect(decideNextStep(recoveryState({ ...withoutProof, lease }))).toEqual({ step: 'start' });
  });
  test.each([
    ['an abandoned term has no proof', { phase: 'FENCING' }],
    ['the proof belongs to a finished move', { phase: 'HELD', evidence: proof() }],
  ] as const)('is to refuse if no proof is possible and %s', (_, fields) => {
    expect(
      decideNextStep(recoveryState({ ...withoutProof, lease: makeLease(fields) })),
    ).toMatchObject({ step: 'refuse', code: 'EvidenceImpossible' });
  });
  test('is to refuse while the validator is paused', () => {
    expect(
      decideNextStep(
        recoveryState({ ...withoutProof, paused: { by: 'robin', reason: 'looking' } }),
      ),
    ).toMatchSnapshot({ step: 'refuse', code: 'Paused', fix: 'baton resume hub-1' });
  });
  test('is done if the node is the holder and the lease is HELD', () => {
    const lease = makeLease({ holder: birch, term: t(2) });
    expect(
      decideNextStep(recoveryState({ lease, paused: { by: 'robin', reason: 'looking' } })),
    ).toMatchSnapshot({ step: 'done' });
  });
  test.each(['RELEASED', 'FENCING', 'FENCED'] as const)(
    'is to refuse if the node is the holder and the lease is %s without an execution',
    (phase) => {
      expect(
        decideNextStep(
          recoveryState({
            lease: makeLease({ holder: birch, term: t(2), phase, claim: run('one') }),
          }),
        ),
      ).toMatchSnapshot({ step: 'refuse', code: 'RecoverRefused', fix: 'baton explain one' });
    },
  );
  test('takes over an abandoned term', () => {
    expect(
      decideNextStep(recoveryState({ lease: makeLease({ phase: 'FENCING', term: t(2) }) })),
    ).toEqual({
      step: 'start',
    });
  });
  test.each([birch, null])('follows a running execution (to %s), and starts nothing', (to) => {
    expect(
      decideNextStep(recoveryState({ running: { execution: run('one'), to }, ...withoutProof })),
    ).toEqual({
      step: 'follow',
      execution: 'one',
    });
  });
  test('follows its own execution to the end', () => {
    const lease = makeLease({ holder: birch, term: t(2), phase: 'RELEASED' });
    expect(
      decideNextStep(recoveryState({ lease, running: { execution: run('one'), to: birch } })),
    ).toEqual({
      step: 'follow',
      execution: 'one',
    });
  });
  test.each([
    [amber, cedar],
    [birch, null],
  ] as const)('refuses while another execution moves the validator from %s to %s', (holder, to) => {
    expect(
      decideNextStep(
        recoveryState({ lease: makeLease({ holder }), running: { execution: run('one'), to } }),
      ),
    ).toMatchSnapshot({ step: 'refuse', code: 'RecoverRefused', fix: 'baton explain one' });
  });
});

describe('the approval message', () => {
  const withPolicy = (policy: Record<string, unknown>) => makeConfig({ policy });
  test('names the approvers and their command', () => {
    const facts = withPolicy({ approvers: ['role/approver', 'user/sam'], quorum: 2 });
    expect(describeApproval(facts, robin)).toContain('baton approve hub-1');
    expect(describeApproval(facts, robin)).toMatchSnapshot();
  });
  test('says when too few approvers are left', () => {
    const facts = withPolicy({ mode: 'watch', approvers: ['user/robin'] });
    expect(describeApproval(facts, robin)).toMatchSnapshot();
  });
  test('lets a single operator approve their own request', () => {
    const facts = withPolicy({ approvers: ['user/robin', 'user/sam'] });
    expect(describeApproval(facts, robin, true)).toMatchSnapshot();
  });
  test('is absent in auto mode', () => {
    expect(describeApproval(withPolicy({ mode: 'auto', approvers: ['user/robin'] }), robin)).toBe(
      null,
    );
  });
});

describe('the starting watermark', () => {
  test.each([
    [{ kind: 'consensus', height: 103, round: 0, step: 3 } as const, 'height 103'],
    [{ kind: 'slot', slot: 103 } as const, 'slot 103'],
  ])('%j is described in a message', (floor, where) => {
    expect(
      linesWith(describeWatermark(floor, { to: 'birch', from: 'amber' }), where),
    ).toMatchSnapshot();
  });
  test('is described as unknown if it cannot be determined', () => {
    expect(describeWatermark(null, { to: 'birch', from: 'amber' })).toMatchSnapshot();
  });
});
