import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { makeConfig } from '../../../test/support/core.ts';
import { onlyNodesSign, checkKmsKeyUsable, checkKmsSigners } from './check-kms.ts';

const roleArn = (name: string): string => `arn:aws:iam::123456789012:role/${name}`;
const config = makeConfig({
  custody: 'gate',
  nodes: ['amber', 'birch', 'cedar'].map((name, index) => ({
    name,
    id: `i-0000000${index}`,
    principal: roleArn(`baton-node-${name}`),
  })),
});
const amber = roleArn('baton-node-amber');
const birch = roleArn('baton-node-birch');
const deny = (options: Record<string, unknown> = {}) => ({
  Statement: [
    {
      Effect: 'Allow',
      Principal: { AWS: 'arn:aws:iam::123456789012:root' },
      Action: 'kms:*',
      Resource: '*',
    },
    {
      Effect: 'Deny',
      Principal: { AWS: '*' },
      Action: 'kms:Sign',
      Resource: '*',
      Condition: { ArnNotEquals: { 'aws:PrincipalArn': [amber, birch] } },
      ...options,
    },
  ],
});
const denyExcept = (...principals: unknown[]) =>
  deny({ Condition: { ArnNotEquals: { 'aws:PrincipalArn': principals } } });

test('the documented key policy denies signing to all but the nodes', () => {
  const text = readFileSync(
    new URL('../../../docs/signing-key-policy.json', import.meta.url),
    'utf8',
  );
  expect(onlyNodesSign(JSON.parse(text), config.nodes)).toBe(true);
});
test.each<[string, unknown, boolean]>([
  ['a denial', deny(), true],
  ['one for everybody in other words', deny({ Principal: '*' }), true],
  ['one of everything', deny({ Action: ['kms:Decrypt', 'kms:*'] }), true],
  ['one of more', deny({ Action: ['kms:Verify', 'kms:Sign'] }), true],
  [
    'one that compares as text',
    deny({ Condition: { StringNotEquals: { 'aws:PrincipalArn': amber } } }),
    true,
  ],
  [
    'one that compares with patterns',
    deny({ Condition: { ArnNotLike: { 'aws:PrincipalArn': amber } } }),
    true,
  ],
  ['one alone', { Statement: deny().Statement[1] }, true],
  [
    'a node by a session of its role',
    denyExcept('arn:aws:sts::123456789012:assumed-role/baton-node-amber/i-1'),
    true,
  ],
  ['nobody spared at all', denyExcept(), true],
  ['an allowance', deny({ Effect: 'Allow' }), false],
  ['one for somebody', deny({ Principal: { AWS: amber } }), false],
  ['one for a service', deny({ Principal: { Service: '*' } }), false],
  ['one of something else', deny({ Action: 'kms:Verify' }), false],
  ['one of all but something', deny({ NotAction: 'kms:Verify' }), false],
  ['one without a condition', deny({ Condition: undefined }), false],
  [
    'one with another condition too',
    deny({
      Condition: {
        ArnNotEquals: { 'aws:PrincipalArn': amber },
        Bool: { 'aws:ViaAWSService': 'false' },
      },
    }),
    false,
  ],
  [
    'one that asks for two things',
    deny({ Condition: { ArnNotEquals: { 'aws:PrincipalArn': amber, 'aws:SourceArn': 'x' } } }),
    false,
  ],
  [
    'one that asks for something else',
    deny({ Condition: { ArnNotEquals: { 'aws:SourceArn': amber } } }),
    false,
  ],
  [
    'one that compares the other way',
    deny({ Condition: { ArnEquals: { 'aws:PrincipalArn': amber } } }),
    false,
  ],
  ['one whose condition is none', deny({ Condition: { ArnNotEquals: 'x' } }), false],
  ['somebody else spared', denyExcept(amber, roleArn('admin')), false],
  [
    'a node of another account spared',
    denyExcept(amber.replace('123456789012', '210987654321')),
    false,
  ],
  [
    'a user of the name spared',
    denyExcept('arn:aws:iam::123456789012:user/baton-node-amber'),
    false,
  ],
  ['a pattern spared', denyExcept('arn:aws:iam::123456789012:role/*'), false],
  [
    'a pattern of one letter spared',
    denyExcept('arn:aws:iam::123456789012:role/x?/baton-node-amber'),
    false,
  ],
  ['what is no name spared', denyExcept(7), false],
  ['no statement', { Statement: 'x' }, false],
  ['no policy', null, false],
])('a key policy with %s', (_, policy, expected) => {
  expect(onlyNodesSign(policy, config.nodes)).toBe(expected);
});

const key = { spec: 'ECC_NIST_EDWARDS25519', usage: 'SIGN_VERIFY', publicKey: 'AAAA' };
const facts = { key: { value: key }, policy: { value: deny() }, publicKey: 'AAAA' };
test('the key is checked', () => {
  expect(checkKmsKeyUsable(facts)).toMatchSnapshot({ state: 'ok', next: null });
  expect(checkKmsKeyUsable({ ...facts, publicKey: 'BBBB' })).toMatchSnapshot({ state: 'fail' });
  expect(checkKmsKeyUsable({ ...facts, key: { unknown: 'Not known: x.' } })).toMatchSnapshot({
    state: 'unknown',
  });
});
test('the allowed signers are checked', () => {
  expect(checkKmsSigners(facts, config)).toMatchSnapshot({ state: 'ok', next: null });
  expect(checkKmsSigners({ ...facts, policy: { value: {} } }, config)).toMatchSnapshot({
    state: 'warn',
  });
  expect(
    checkKmsSigners({ ...facts, policy: { unknown: 'Not known: x.' } }, config),
  ).toMatchSnapshot({ state: 'unknown' });
});
