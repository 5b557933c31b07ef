import { describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registry.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { makeConfig, robin, withOneNode } from '../../../test/support/core.ts';
import {
  checkApprovers,
  checkConfig,
  checkPrincipals,
  checkTiming,
  checkVantages,
} from './check-config.ts';

type ValidatorDraft = Record<string, unknown>;
const apply = 'then: baton apply validators.yaml';
const set =
  (key: string, ...values: unknown[]) =>
  (draft: ValidatorDraft): void => {
    (draft['nodes'] as ValidatorDraft[]).forEach((node, index) => (node[key] = values[index]));
  };

describe('principals', () => {
  const account = '123456789012';
  const role = `arn:aws:iam::${account}:role`;
  const session = `arn:aws:sts::${account}:assumed-role`;
  test('pass if each node has its own, or there is only one node', () => {
    const passed = { state: 'ok', sentence: 'Each node has its own IAM principal.', next: null };
    expect(checkPrincipals(makeConfig())).toStrictEqual(passed);
    expect(checkPrincipals(makeConfig(withOneNode))).toStrictEqual(passed);
  });
  test.each([
    [`${role}/node`, `${role}/node`],
    [`${session}/node/i-1`, `${session}/node/i-1`],
    [`arn:aws:iam::${account}:user/node`, `arn:aws:iam::${account}:user/node`],
    [`${role}/node`, `${session}/node/i-1`],
    [`${session}/node/i-1`, `${role}/path/node`],
    [`${role}/a/node`, `${role}/b/node`],
  ])('%s and %s are one grantee', (first, second) => {
    expect(checkPrincipals(makeConfig(set('principal', first, second)))).toStrictEqual({
      state: 'fail',
      sentence: `amber and birch share the principal ${first}: a key that is granted to one is granted to both.`,
      next: `Give each node its own role or session in validators.yaml, ${apply}   (hub-1)`,
    });
  });
  test.each([
    [`${session}/node/i-1`, `${session}/node/i-2`],
    [`${role}/amber`, `${role}/birch`],
    [`${role}/node`, `${session}/other/node`],
    [`${role}/node`, 'arn:aws:sts::210987654321:assumed-role/node/i-1'],
    [`${role}/node`, `arn:aws:iam::${account}:user/node`],
    [`arn:aws:iam::${account}:user/node`, `${session}/node/i-1`],
  ])('%s and %s are different grantees', (first, second) => {
    expect(checkPrincipals(makeConfig(set('principal', first, second))).state).toBe('ok');
    expect(checkPrincipals(makeConfig(set('principal', second, first))).state).toBe('ok');
  });
  test('are compared pairwise', () => {
    const third = (draft: ValidatorDraft): void => {
      const [amber, birch] = draft['nodes'] as ValidatorDraft[];
      draft['nodes'] = [
        amber,
        { ...birch, name: 'cedar', id: 'i-0ceda00000000003', principal: `${role}/cedar` },
        birch,
      ];
      if (birch && amber) birch['principal'] = `${role}/cedar`;
    };
    expect(checkPrincipals(makeConfig(third)).sentence).toMatch(/^cedar and birch share/);
  });
});

describe('vantages', () => {
  const next = `Change vantages in validators.yaml, ${apply}`;
  const seenFrom =
    (...urls: string[]) =>
    (draft: ValidatorDraft): void => {
      set('url', 'http://10.0.0.1:26657', undefined)(draft);
      draft['vantages'] = urls.map((url, index) => ({ name: `place-${index}`, url }));
    };
  test.each<[string[], string, string]>([
    [['http://10.0.0.2:1', 'http://10.0.0.3:1'], 'ok', 'Independent vantages: 2.'],
    [
      ['http://10.0.0.2:1', 'http://10.0.0.1:26657/rpc'],
      'fail',
      'Vantage place-1 is a node of this validator: it fails whenever that node fails.',
    ],
    [['http://10.0.0.2:1'], 'fail', 'Independent vantages: 1, but 2 are needed.'],
    [
      ['http://10.0.0.2:1/a', 'http://10.0.0.2:1/b'],
      'fail',
      'Independent vantages: 1, but 2 are needed.',
    ],
    [
      ['http://10.0.0.2:1', 'http://10.0.0.1:1317'],
      'warn',
      'Vantage place-1 is on the machine of a node of this validator.',
    ],
    [['http://10.0.0.1:1317'], 'fail', 'Independent vantages: 1, but 2 are needed.'],
  ])('%j: %s', (urls, state, sentence) => {
    expect(checkVantages(makeConfig(seenFrom(...urls)))).toStrictEqual({
      state,
      sentence,
      next: state === 'ok' ? null : next,
    });
  });
  test('must be at least as many as the verdict needs', () => {
    const three = (draft: ValidatorDraft): void => {
      draft['policy'] = { verdict: { vantages: 3 } };
    };
    expect(checkVantages(makeConfig(three)).sentence).toBe(
      'Independent vantages: 2, but 3 are needed.',
    );
    const item = (draft: ValidatorDraft): void => {
      seenFrom('http://10.0.0.2:1')(draft);
      draft['policy'] = { verdict: { vantages: 1 } };
    };
    expect(checkVantages(makeConfig(item)).sentence).toBe(
      'Independent vantages: 1, but 2 are needed.',
    );
  });
});

describe('approvers', () => {
  const login = 'Test your credentials: aws sts get-caller-identity';
  const add = `Add approvers to validators.yaml, ${apply}`;
  const policy =
    (validatorDraft: ValidatorDraft) =>
    (draft: ValidatorDraft): void => {
      draft['policy'] = validatorDraft;
    };
  test.each<[string[], number, string, string]>([
    [['role/approver'], 1, 'ok', '1 approval needed, from 0 named approvers or 1 role.'],
    [
      ['arn:aws:iam::123456789012:role/approver', 'user/alex'],
      3,
      'ok',
      '3 approvals needed, from 1 named approver or 1 role.',
    ],
    [['user/alex'], 1, 'ok', '1 approval needed, from 1 named approver or 0 roles.'],
    [
      ['user/alex', 'approver/sam'],
      2,
      'ok',
      '2 approvals needed, from 2 named approvers or 0 roles.',
    ],
    [[], 1, 'fail', '1 approval needed, from 0 named approvers or 0 roles.'],
    [
      ['user/alex', 'approver/alex'],
      2,
      'fail',
      '2 approvals needed, from 1 named approver or 0 roles.',
    ],
    [['myrole/alex'], 2, 'fail', '2 approvals needed, from 1 named approver or 0 roles.'],
    [
      ['user/robin'],
      1,
      'fail',
      '1 approval needed, from 1 named approver or 0 roles. Requesters cannot approve, so too few approvers are left if you request a move.',
    ],
    [
      ['user/robin', 'user/alex'],
      2,
      'fail',
      '2 approvals needed, from 2 named approvers or 0 roles. Requesters cannot approve, so too few approvers are left if you request a move.',
    ],
    [['user/robin', 'user/alex'], 1, 'ok', '1 approval needed, from 2 named approvers or 0 roles.'],
    [
      ['user/robin', 'role/approver'],
      2,
      'ok',
      '2 approvals needed, from 1 named approver or 1 role.',
    ],
  ])('%j for a quorum of %i: %s', (approvers, quorum, state, sentence) => {
    const diagnosis = checkApprovers(makeConfig(policy({ approvers, quorum })), { value: robin });
    expect(diagnosis).toStrictEqual({ state, sentence, next: state === 'ok' ? null : add });
  });
  test.each<[string[], number, string, string | null]>([
    [['baton-operator/robin'], 1, 'ok', null],
    [['role/baton-operator'], 1, 'ok', null],
    [['role/baton-approver'], 1, 'fail', 'Add role/baton-operator to policy.approvers'],
    [['role/baton-operator'], 2, 'warn', 'set policy.quorum to 1'],
  ])('%j for a quorum of %i, with SingleOperator: %s', (approvers, quorum, state, next) => {
    const operator = { value: 'arn:aws:sts::123456789012:assumed-role/baton-operator/robin' };
    expect(checkApprovers(makeConfig(policy({ approvers, quorum })), operator, true)).toMatchObject(
      {
        state,
        next: next && (expect.stringContaining(next) as string),
      },
    );
  });
  test('that are too few are only a warning in auto mode', () => {
    expect(checkApprovers(makeConfig(policy({ mode: 'auto' })), { value: robin }).state).toBe(
      'warn',
    );
    expect(
      checkApprovers(makeConfig(policy({ mode: 'auto', approvers: ['user/robin'] })), {
        value: robin,
      }).state,
    ).toBe('warn');
    expect(checkApprovers(makeConfig(policy({ mode: 'watch' })), { value: robin }).state).toBe(
      'fail',
    );
  });
  test('are unknown if the caller is unknown', () => {
    const nobody = { unknown: 'Who?' };
    expect(checkApprovers(makeConfig(), nobody)).toStrictEqual({
      state: 'unknown',
      sentence: 'Who?',
      next: login,
    });
    expect(checkApprovers(makeConfig(policy({})), nobody)).toMatchObject({
      state: 'fail',
      next: add,
    });
  });
});

test('a configuration is checked by the rules of apply', () => {
  expect(checkConfig(makeConfig(), registry)).toStrictEqual({
    state: 'ok',
    sentence: 'Mode approve; evidence relinquished, stopped, powered-off.',
    next: null,
  });
  const wrong = makeConfig({ holder: 'zebra' });
  expect(checkConfig(wrong, registry)).toStrictEqual({
    state: 'fail',
    sentence: 'hub-1: holder is "zebra": expected one of its nodes amber, birch',
    next: 'Set holder to the name of the node that signs now.',
  });
});

test('the timing check shows its arithmetic', () => {
  const config = makeConfig();
  const sum = 'poll 3000 + read timeout 2000 + stop 3000 + margin 2000 = 10000 ms';
  expect(checkTiming(config)).toStrictEqual({
    state: 'ok',
    sentence: `${sum} < lease 15000 ms; a silent guard has stopped after 18579 ms.`,
    next: null,
  });
  expect(
    checkTiming({ ...config, timing: { ...config.timing, leaseMs: durationMs(8_000) } }),
  ).toStrictEqual({
    state: 'fail',
    sentence: expect.stringMatching(/ ≥ lease 8000 ms; .*\.$/) as string,
    next: `Raise timing.leaseMs in validators.yaml, ${apply}`,
  });
});
