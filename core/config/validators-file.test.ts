import { expect, test } from 'vitest';
import * as z from 'zod';
import { amber, makeConfig, robin } from '../../test/support/core.ts';
import type { ChainRules } from './chain-rules.ts';
import { hasId } from './draft.ts';
import type { FieldError } from './field-error.ts';
import { parseDraftFile, parseValidatorsFile } from './validators-file.ts';

const makeChain = (kind: string): ChainRules => ({
  kind,
  config: z.strictObject({
    kind: z.literal(kind),
    address: z.string(),
    nodes: z.array(z.object({ id: z.string() })).optional(),
  }),
  listKeys: (chain) => [String(chain['address'])],
  duty: () => ({ kind: 'slot' }),
  guardSigns: () => true,
  risk: { downtime: '', equivocation: '', sources: [], policy: {}, timing: {} },
});
const chains = { north: makeChain('north'), south: makeChain('south') };

const entry = (id: string, fields: object = {}) => ({
  ...makeConfig(),
  id,
  chain: { kind: 'north', address: id },
  ...fields,
});
const file = (...validators: unknown[]) => ({ version: 1, validators });
const findError = (value: unknown, parse = parseValidatorsFile) => {
  try {
    parse(value, chains);
  } catch (error) {
    return { ...(error as FieldError).toJSON(), path: (error as FieldError).path };
  }
  throw new Error('the file was accepted');
};

test('a file with nodes for every validator lists none as monitored', () => {
  const value = file(
    entry('hub-1'),
    entry('hub-2', { chain: { kind: 'south', address: 'hub-1' } }),
  );
  expect(parseValidatorsFile(value, chains)).toStrictEqual(value);
});

test.each([
  ['nroth', 'nroth', 'Did you mean north?'],
  [
    'x'.repeat(81),
    'x'.repeat(80),
    'Cosmos chains have the kind cometbft. Use systemd for any other daemon that has a unit and shows its progress over HTTP.',
  ],
])('the unknown chain %s is refused', (kind, shown, fix) => {
  expect(findError(file(entry('hub-1'), entry('hub-2', { chain: { kind } })))).toEqual({
    code: 'ChainUnknown',
    message: `hub-2: chain.kind is "${shown}": expected north, south`,
    field: 'validators.1.chain.kind',
    path: ['validators', 1, 'chain', 'kind'],
    fix,
  });
});

test('a repeated id is reported where it is repeated', () => {
  expect(findError(file(entry('hub-1'), entry('hub-2'), entry('hub-1')))).toEqual({
    code: 'ConfigInvalid',
    message: 'validator hub-1 is listed twice',
    field: 'validators',
    path: ['validators', 2, 'id'],
    fix: 'Remove one of them, or give it another id.',
  });
});

test('a repeated key is reported where it is repeated', () => {
  expect(findError(file(entry('hub-1'), { ...entry('hub-1'), id: 'hub-2' }))).toEqual({
    code: 'ConfigInvalid',
    message: 'hub-1 and hub-2 have the same key, north hub-1',
    field: 'hub-2.chain',
    path: ['validators', 1, 'chain'],
    fix: 'Keep one of the two: each key is one validator, with all of its nodes.',
  });
});

test('too many validators are refused before any of them is read', () => {
  const unknown = { chain: { kind: 'west' } };
  expect(findError(file(...Array<unknown>(1_000).fill(unknown))).code).toBe('ChainUnknown');
  expect(findError(file(...Array<unknown>(1_001).fill(unknown)))).toEqual({
    code: 'ConfigInvalid',
    message: 'the file lists more than 1000 validators',
    field: 'validators',
    path: ['validators', 1_000],
    fix: 'Split it, and apply each part. Validators that a file does not list stay as they are.',
  });
});

test.each<[unknown, string, string]>([
  [null, 'validators.yaml', 'the file is empty: expected a section with fields'],
  [{ version: 1 }, 'validators', 'validators is missing'],
  [{ version: 1, validators: 'a' }, 'validators', 'validators is "a": expected a list'],
])('%j is neither a file nor a draft', (value, field, message) => {
  for (const parse of [parseValidatorsFile, parseDraftFile]) {
    expect(findError(value, parse)).toMatchObject({ code: 'ConfigInvalid', field, message });
  }
});

test.each([
  [{ zebra: 1 }, 'hub-1 has no field "zebra"'],
  [{ id: 1 }, 'validators.0.id is 1: expected text'],
  [{ chain: { kind: 1 } }, 'hub-1: chain.kind is 1: expected north or south'],
  [
    { chain: { kind: 'north ' } },
    'hub-1: chain.kind holds an invisible character (U+0020) at position 6',
  ],
  [
    { chain: { kind: '$KIND' } },
    'hub-1: chain.kind holds a variable or placeholder, which Baton does not expand',
  ],
])('an error in %j names the validator, if its id is valid', (fields, message) => {
  expect(findError(file(entry('hub-1', fields))).message).toBe(message);
});

test('an error in a group is not put down to a validator', () => {
  expect(findError({ ...file(entry('hub-1')), groups: { 0: [] } }).message).toBe(
    'groups.0 is a list of 0: expected at least 1 item',
  );
});

test.each([
  [{ holder: 'zebra' }, ['holder']],
  [{ policy: { approvers: ['Role/a'] } }, ['policy', 'approvers', '0']],
])('the cross-field error of %j has its path in the file', (fields, path) => {
  expect(findError(file(entry('hub-1'), entry('hub-2', fields))).path).toEqual([
    'validators',
    1,
    ...path,
  ]);
});

test('the vantages of a validator without nodes are checked too', () => {
  const { id, chain, vantages } = entry('hub-1');
  expect(findError(file({ id, chain, vantages: [...vantages, ...vantages] })).message).toBe(
    'hub-1: two vantages share "east"',
  );
});

test.each([
  [{ name: 'a', principal: robin }, true],
  [{ name: 'a', id: amber }, true],
  [{ name: 'a', id: 'server-1', principal: robin }, false],
  [{ id: amber, principal: robin }, false],
  [{ name: 'a', id: amber, principal: robin, identity: undefined }, false],
])('baton node add can complete the node %j: %s', (node, canComplete) => {
  const nodes = [...Array<unknown>(10).fill({ name: 'a', id: amber, principal: robin }), node];
  const { fix } = findError(file(entry('hub-1', { nodes })));
  expect(
    fix === 'A node lacks its id or principal. To have Baton write them, run: baton node add --all',
  ).toBe(canComplete);
});

test("baton node add is not suggested for a chain's own list of nodes", () => {
  const chain = { kind: 'north', address: 'a', nodes: [{}] };
  expect(findError(file(entry('hub-1', { chain }))).fix).toBe('Add it: expected text.');
});

test('a draft may have nodes that are not added yet', () => {
  const draft = file(entry('hub-1'), entry('hub-2', { nodes: [{ name: 'amber' }] }));
  const { validators } = parseDraftFile(draft, chains);
  expect(validators.map(({ nodes }) => nodes.map(hasId))).toEqual([[true, true], [false]]);
});
