import { expect, test } from 'vitest';
import { registry } from '../../chains/registry.ts';
import { makeConfig } from '../../test/support/core.ts';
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
  expect(() => parse({ ...protectedEntry, vantages: entry.vantages })).toThrow('2 must agree');
});

test.each([{ holder: 'amber' }, { nodes: protectedEntry.nodes }, { custody: 'gate' }])(
  'an entry with only %j is incomplete, and not silently unprotected',
  (fields) => {
    expect(() => parse({ ...entry, ...fields })).toThrow(/watched: (nodes|holder) is missing/);
  },
);

test('ids and keys are unique across both kinds', () => {
  expect(() => parse(protectedEntry, { ...entry, id: protectedEntry.id })).toThrow('listed twice');
  expect(() => parse(protectedEntry, { ...entry, chain: protectedEntry.chain })).toThrow(
    'same key',
  );
});
