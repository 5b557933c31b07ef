import { describe, expect, test } from 'vitest';
import { registry } from '../../../chains/registries/chains.ts';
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
const apply = expect.stringContaining('baton apply validators.yaml') as string;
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
    expect(checkPrincipals(makeConfig()).state).toBe('ok');
    expect(checkPrincipals(makeConfig(withOneNode)).state).toBe('ok');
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
      sentence: expect.stringContaining(first) as string,
      next: apply,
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
    expect(checkPrincipals(makeConfig(third))).toMatchSnapshot({ state: 'fail' });
  });
});

describe('vantages', () => {
  const seenFrom =
    (...urls: string[]) =>
    (draft: ValidatorDraft): void => {
      set('url', 'http://10.0.0.1:26657', undefined)(draft);
      draft['vantages'] = urls.map((url, index) => ({ name: `place-${index}`, url }));
    };
  test.each<[string[], string]>([
    [['http://10.0.0.2:1', 'http://10.0.0.3:1'], 'ok'],
    [['http://10.0.0.2:1', 'http://10.0.0.1:26657/rpc'], 'fail'],
    [['http://10.0.0.2:1'], 'fail'],
    [['http://10.0.0.2:1/a', 'http://10.0.0.2:1/b'], 'fail'],
    [['http://10.0.0.2:1', 'http://10.0.0.1:1317'], 'warn'],
    [['http://10.0.0.1:1317'], 'fail'],
  ])('%j: %s', (urls, state) => {
    const { sentence, ...fields } = checkVantages(makeConfig(seenFrom(...urls)));
    expect(fields).toEqual({ state, next: state === 'ok' ? null : apply });
    expect(sentence).toMatchSnapshot();
  });
  test('must be at least as many as the verdict needs', () => {
    const three = (draft: ValidatorDraft): void => {
      draft['policy'] = { verdict: { vantages: 3 } };
    };
    expect(checkVantages(makeConfig(three))).toMatchSnapshot({ state: 'fail' });
    const item = (draft: ValidatorDraft): void => {
      seenFrom('http://10.0.0.2:1')(draft);
      draft['policy'] = { verdict: { vantages: 1 } };
    };
    expect(checkVantages(makeConfig(item))).toMatchSnapshot({ state: 'fail' });
  });
});

describe('approvers', () => {
  const policy =
    (validatorDraft: ValidatorDraft) =>
    (draft: ValidatorDraft): void => {
      draft['policy'] = validatorDraft;
    };
  test.each<[string[], number, string]>([
    [['role/approver'], 1, 'ok'],
    [['arn:aws:iam::123456789012:role/approver', 'user/alex'], 3, 'ok'],
    [['user/alex'], 1, 'ok'],
    [['user/alex', 'approver/sam'], 2, 'ok'],
    [[], 1, 'fail'],
    [['user/alex', 'approver/alex'], 2, 'fail'],
    [['myrole/alex'], 2, 'fail'],
    [['user/robin'], 1, 'fail'],
    [['user/robin', 'user/alex'], 2, 'fail'],
    [['user/robin', 'user/alex'], 1, 'ok'],
    [['user/robin', 'role/approver'], 2, 'ok'],
  ])('%j for a quorum of %i: %s', (approvers, quorum, state) => {
    const diagnosis = checkApprovers(makeConfig(policy({ approvers, quorum })), { value: robin });
    expect(diagnosis).toMatchObject({ state, next: state === 'ok' ? null : apply });
    expect(diagnosis.sentence).toMatchSnapshot();
  });
  test.each<[string[], number, string, string | null]>([
    [['baton-operator/robin'], 1, 'ok', null],
    [['role/baton-operator'], 1, 'ok', null],
    [['role/baton-approver'], 1, 'fail', 'role/baton-operator'],
    [['role/baton-operator'], 2, 'warn', 'policy.quorum'],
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
      next: expect.stringContaining('aws sts get-caller-identity') as string,
    });
    expect(checkApprovers(makeConfig(policy({})), nobody)).toMatchObject({
      state: 'fail',
      next: apply,
    });
  });
});

test('a configuration is checked by the rules of apply', () => {
  expect(checkConfig(makeConfig(), registry)).toMatchSnapshot({ state: 'ok', next: null });
  const wrong = makeConfig({ holder: 'zebra' });
  expect(checkConfig(wrong, registry)).toMatchSnapshot({ state: 'fail' });
});

test('the timing check shows its arithmetic', () => {
  const config = makeConfig();
  const timing = { ...config.timing, leaseMs: durationMs(8_000) };
  expect(checkTiming(config)).toMatchSnapshot({ state: 'ok', next: null });
  expect(checkTiming(config).sentence).toContain('18579');
  expect(checkTiming({ ...config, timing })).toMatchSnapshot({ state: 'fail' });
});
