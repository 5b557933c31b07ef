import { expect, test } from 'vitest';
import { registry } from '../../chains/registries/chains.ts';
import { makeConfig } from '../../test/support/core.ts';
import { errorNamed, wording } from '../../test/support/message-matchers.ts';
import type { KmsKeyArn } from './kms-key.ts';
import { notEnrolledError, requireNodesInFile } from './monitored.ts';
import { parseValidatorsFile } from './validators-file.ts';

const protectedEntry = makeConfig();
const entry = {
  id: 'watched',
  chain: { ...protectedEntry.chain, chainId: 'other-1' },
  vantages: [{ name: 'public', url: 'https://rpc.example.com' }],
};
const parse = (...validators: unknown[]) =>
  parseValidatorsFile({ version: 1, validators }, registry);

test('id, chain and one vantage are enough, and no command sees such an entry as protected', () => {
  const { validators, monitored } = parse(entry, protectedEntry);
  expect(validators).toEqual([protectedEntry]);
  expect(monitored).toMatchObject([{ ...entry, policy: { verdict: { vantages: 1 } } }]);
  expect(Object.keys(monitored?.[0] ?? {})).toEqual([
    'id',
    'chain',
    'vantages',
    'policy',
    'timing',
  ]);
});

test('a validator with nodes still needs two vantages', () => {
  expect(() => parse({ ...protectedEntry, vantages: entry.vantages })).toThrow(
    errorNamed('ConfigInvalid'),
  );
});

test.each([{ holder: 'amber' }, { nodes: protectedEntry.nodes }, { custody: 'gate' }])(
  'an entry with only %j is incomplete, and not silently unprotected',
  (fields) => {
    expect(() => parse({ ...entry, ...fields })).toThrow(errorNamed('ConfigInvalid'));
  },
);

test('ids and keys are unique across both kinds', () => {
  expect(() => parse(protectedEntry, { ...entry, id: protectedEntry.id })).toThrow(
    errorNamed('ConfigInvalid'),
  );
  expect(() => parse(protectedEntry, { ...entry, chain: protectedEntry.chain })).toThrow(
    errorNamed('ConfigInvalid'),
  );
});

test('an entry without nodes keeps its muted conditions', () => {
  const health = { mute: ['NotInSet'] };
  expect(parse({ ...entry, health }).monitored).toMatchObject([{ health }]);
});

test('a command that needs nodes refuses only an entry without them', () => {
  const file = parse(entry, protectedEntry);
  expect(() => requireNodesInFile(file, 'watched')).toThrow(
    expect.objectContaining({
      code: 'ValidatorUnknown',
      reason: 'NoNodes',
      message: wording(),
      fix: wording('baton init --add'),
    }),
  );
  expect(() => requireNodesInFile(file, 'hub-1')).not.toThrow();
  expect(() => requireNodesInFile({}, 'watched')).not.toThrow();
});

test('a prepared validator must seal its key before enrolment, unless the key is in KMS', () => {
  expect(notEnrolledError(protectedEntry).toJSON()).toEqual({
    code: 'ValidatorUnknown',
    reason: 'NotEnrolled',
    message: wording('hub-1'),
    fix: wording('baton seal hub-1 --key-file FILE', 'baton apply validators.yaml --wait'),
  });
  expect(notEnrolledError({ ...protectedEntry, kmsKey: 'arn' as KmsKeyArn }).fix).toEqual(
    wording('baton apply validators.yaml --wait'),
  );
});
