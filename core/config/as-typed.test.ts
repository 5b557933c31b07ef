import { expect, test } from 'vitest';
import { registry } from '../../chains/registry.ts';
import { hubKey, yaml } from '../../test/support/core.ts';
import { asTyped, requireVisible } from './as-typed.ts';
import { parseValidatorsFile } from './validators-file.ts';

const parsed = (fields: object) =>
  parseValidatorsFile(
    yaml((one) => void Object.assign(one, fields)),
    registry,
  ).validators[0];
const chain = (fields: object) => ({
  chain: { kind: 'cometbft', chainId: 'hub', publicKey: hubKey.publicKey, ...fields },
});
const refusal = (field: string, message: string, fix: string) =>
  expect.objectContaining({ code: 'ConfigInvalid', field, message, fix }) as Error;

test.each([
  ['hub\u00A0', 'a no-break space (U+00A0) at position 4'],
  ['h\u200Bub', 'an invisible character (U+200B) at position 2'],
  [' hub', 'an invisible character (U+0020) at position 1'],
  ['hub ', 'an invisible character (U+0020) at position 4'],
])('%j is refused, and its character is named', (chainId, told) => {
  const field = 'validators.0.chain.chainId';
  expect(() => parsed(chain({ chainId }))).toThrow(
    refusal(field, `${field} holds ${told}`, 'Delete the value and type it again.'),
  );
});
test('spaces between words, and prose, are left alone', () => {
  expect(() => requireVisible('my chain', 'chainId')).not.toThrow();
  const prose = { policy: { assumptions: { lapsed: '5\u00A0%\n' } } };
  expect(asTyped(prose, 0, registry)).toEqual(prose);
});
test('every depth that a field can have is looked at, and no other', () => {
  expect(() => asTyped({ nodes: [{ power: { url: '\t' } }] }, 2, registry)).toThrow(
    'validators.2.nodes.0.power.url holds',
  );
  expect(() => asTyped({ nodes: [{ power: { url: ['\t'] } }] }, 2, registry)).not.toThrow();
});
test.each(['policy', 'timing', 'verdict', 'assumptions', 'drill', 'power', 'approvers'])(
  'an empty %s is absent, an empty quorum is not',
  (name) => {
    expect(asTyped({ [name]: null, quorum: null }, 0, registry)).toStrictEqual({ quorum: null });
  },
);
test.each([null, { chain: 'x' }, { chain: { kind: 'other' } }, { chain: { kind: 'near' } }])(
  '%j is left to the schema',
  (value) => {
    expect(asTyped(value, 0, registry)).toStrictEqual(value);
  },
);
test.each([
  { '@type': '/cosmos.crypto.ed25519.PubKey', key: hubKey.publicKey },
  { type: 'tendermint/PubKeyEd25519', value: hubKey.publicKey },
])('what show-validator prints is a public key: %j', (shown) => {
  for (const publicKey of [shown, JSON.stringify(shown)]) {
    expect(parsed(chain({ publicKey }))?.chain['publicKey']).toBe(hubKey.publicKey);
  }
});
test.each([
  'role/a, user/kim',
  'role/a,user/kim',
  'role/a;role/b',
  'kim',
  'role/',
  'role/*',
  'arn:aws:iam::123456789012:group/ops',
  'x:rooted',
])('approver %s is refused', (approver) => {
  expect(() => parsed({ policy: { approvers: [approver] } })).toThrow(
    refusal(
      'hub-1.policy.approvers.0',
      `hub-1: policy.approvers.0 is "${approver}", which matches nobody`,
      'Write one entry for each: [role/NAME, user/NAME, permission-set/NAME, ROLE/SESSION, or an ARN].',
    ),
  );
});
test('every form of an approver is taken', () => {
  const approvers = ['user/doe,jo', 'ops-group/kim', 'arn:aws:iam::123456789012:root'];
  expect(parsed({ policy: { approvers } })?.policy.approvers).toEqual(approvers);
});
