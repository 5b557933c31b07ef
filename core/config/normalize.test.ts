import { expect, test } from 'vitest';
import { registry } from '../../chains/registries/chains.ts';
import { hubKey, yaml } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { normalizeValidator, requireLiteral } from './normalize.ts';
import { parseValidatorsFile } from './validators-file.ts';

const parsed = (fields: object) => parseValidatorsFile(yaml(fields), registry).validators[0];
const chain = (fields: object) => ({
  chain: { kind: 'cometbft', chainId: 'hub', publicKey: hubKey.publicKey, ...fields },
});
const refusal = (field: string, message: string) =>
  expect.objectContaining({ code: 'ConfigInvalid', field, message, fix: wording() }) as Error;

test.each([
  ['hub\u00A0', 'U+00A0'],
  ['h\u200Bub', 'U+200B'],
  [' hub', 'U+0020'],
  ['hub ', 'U+0020'],
])('%j is refused, and the error names the character', (chainId, expected) => {
  const field = 'validators.0.chain.chainId';
  expect(() => parsed(chain({ chainId }))).toThrow(
    refusal(field, wording('hub-1', 'chain.chainId', expected)),
  );
});
test('spaces between words and free text are allowed', () => {
  expect(() => requireLiteral('my chain', ['chainId'])).not.toThrow();
  const prose = { policy: { assumptions: { lapsed: '5\u00A0%\n' } } };
  expect(normalizeValidator(prose, 0, registry)).toEqual(prose);
});
test('values are checked down to the maximum depth of a field, and no further', () => {
  expect(() => normalizeValidator({ nodes: [{ power: { url: '\t' } }] }, 2, registry)).toThrow(
    'validators.2.nodes.0.power.url holds',
  );
  expect(() =>
    normalizeValidator({ nodes: [{ power: { url: ['\t'] } }] }, 2, registry),
  ).not.toThrow();
});
test.each(['policy', 'timing', 'verdict', 'assumptions', 'drill', 'power', 'approvers'])(
  'an empty %s counts as absent, but an empty quorum does not',
  (name) => {
    expect(normalizeValidator({ [name]: null, quorum: null }, 0, registry)).toStrictEqual({
      quorum: null,
    });
  },
);
test.each([null, { chain: 'x' }, { chain: { kind: 'other' } }, { chain: { kind: 'near' } }])(
  '%j is left to the schema',
  (value) => {
    expect(normalizeValidator(value, 0, registry)).toStrictEqual(value);
  },
);
test.each([
  { '@type': '/cosmos.crypto.ed25519.PubKey', key: hubKey.publicKey },
  { type: 'tendermint/PubKeyEd25519', value: hubKey.publicKey },
])('the output of show-validator is accepted as a public key: %j', (printed) => {
  for (const publicKey of [printed, JSON.stringify(printed)]) {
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
    refusal('hub-1.policy.approvers.0', wording('hub-1', 'policy.approvers.0', approver)),
  );
});
test('every form of approver is accepted', () => {
  const approvers = ['user/doe,jo', 'ops-group/kim', 'arn:aws:iam::123456789012:root'];
  expect(parsed({ policy: { approvers } })?.policy.approvers).toEqual(approvers);
});

test.each([
  ['“hub”', '“'],
  ['hub’', '’'],
])('%s is refused for its typographic quote', (chainId, quote) => {
  expect(() => requireLiteral(chainId, ['chainId'])).toThrow(
    refusal('chainId', wording('chainId', quote)),
  );
});
test.each(['https://a.example/${TOKEN}', '$CHAIN', '%CHAIN%', '{{ chain }}', '<chain id>'])(
  '%s is refused as a placeholder',
  (chainId) => {
    expect(() => requireLiteral(chainId, ['chainId'])).toThrow(
      refusal('chainId', wording('chainId')),
    );
  },
);
