import { expect, test } from 'vitest';
import * as z from 'zod';
import { amber, makeConfig, robin } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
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
  ['nroth', 'nroth', wording('north')],
  ['x'.repeat(81), 'x'.repeat(80), wording()],
])('the unknown chain %s is refused', (kind, shown, fix) => {
  expect(findError(file(entry('hub-1'), entry('hub-2', { chain: { kind } })))).toEqual({
    code: 'ChainUnknown',
    message: wording('hub-2', 'chain.kind', shown),
    field: 'validators.1.chain.kind',
    path: ['validators', 1, 'chain', 'kind'],
    fix,
  });
});

test('a repeated id is reported where it is repeated', () => {
  expect(findError(file(entry('hub-1'), entry('hub-2'), entry('hub-1')))).toEqual({
    code: 'ConfigInvalid',
    message: wording('hub-1'),
    field: 'validators',
    path: ['validators', 2, 'id'],
    fix: wording(),
  });
});

test('a repeated key is reported where it is repeated', () => {
  expect(findError(file(entry('hub-1'), { ...entry('hub-1'), id: 'hub-2' }))).toEqual({
    code: 'ConfigInvalid',
    message: wording('hub-1', 'hub-2'),
    field: 'hub-2.chain',
    path: ['validators', 1, 'chain'],
    fix: wording(),
  });
});

test('too many validators are refused before any of them is read', () => {
  const unknown = { chain: { kind: 'west' } };
  expect(findError(file(...Array<unknown>(1_000).fill(unknown))).code).toBe('ChainUnknown');
  expect(findError(file(...Array<unknown>(1_001).fill(unknown)))).toEqual({
    code: 'ConfigInvalid',
    message: wording('1000'),
    field: 'validators',
    path: ['validators', 1_000],
    fix: wording(),
  });
});

test.each<[unknown, string, string]>([
  [null, 'validators.yaml', wording()],
  [{ version: 1 }, 'validators', wording()],
  [{ version: 1, validators: 'a' }, 'validators', wording('"a"')],
])('%j is neither a file nor a draft', (value, field, message) => {
  for (const parse of [parseValidatorsFile, parseDraftFile]) {
    expect(findError(value, parse)).toMatchObject({ code: 'ConfigInvalid', field, message });
  }
});

test.each([
  [{ zebra: 1 }, wording('hub-1', '"zebra"')],
  [{ id: 1 }, wording('validators.0.id')],
  [{ chain: { kind: 1 } }, wording('hub-1', 'chain.kind')],
  [{ chain: { kind: 'north ' } }, wording('hub-1', 'chain.kind', 'U+0020')],
  [{ chain: { kind: '$KIND' } }, wording('hub-1', 'chain.kind')],
])('an error in %j names the validator, if its id is valid', (fields, message) => {
  expect(findError(file(entry('hub-1', fields))).message).toEqual(message);
});

test('an error in a group is not put down to a validator', () => {
  expect(findError({ ...file(entry('hub-1')), groups: { 0: [] } }).message).toEqual(
    wording('groups.0'),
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
  expect(findError(file({ id, chain, vantages: [...vantages, ...vantages] })).message).toEqual(
    wording('hub-1', '"east"'),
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
  expect(fix.includes('baton node add --all')).toBe(canComplete);
});

test("baton node add is not suggested for a chain's own list of nodes", () => {
  const chain = { kind: 'north', address: 'a', nodes: [{}] };
  expect(findError(file(entry('hub-1', { chain }))).fix).not.toContain('baton node add');
});

test('a draft may have nodes that are not added yet', () => {
  const draft = file(entry('hub-1'), entry('hub-2', { nodes: [{ name: 'amber' }] }));
  const { validators } = parseDraftFile(draft, chains);
  expect(validators.map(({ nodes }) => nodes.map(hasId))).toEqual([[true, true], [false]]);
});
