import { expect, test } from 'vitest';
import {
  amber,
  birch,
  fencing,
  makeApproval,
  makeConfig,
  makeLease,
  makeReport,
  run,
  t,
} from '../../../test/support/core.ts';
import type { NodeConfig, ValidatorConfig } from '../../config/config.ts';
import type { ApprovalRecord } from '../../safety/approval.ts';
import { nodeId, validatorId } from '../../safety/ids.ts';
import {
  checkCutApproval,
  findNodesOnMachine,
  findSharedMachines,
  getNeighbourState,
  hasOwnKeyThere,
  type Neighbour,
} from './neighbours.ts';

type Power = NodeConfig['power'];
const other = validatorId.parse('hub-2');
const mi = (digit: number) => nodeId.parse(`mi-${String(digit).repeat(17)}`);

const withNodes = (id: string, ...nodes: [number, Power][]): ValidatorConfig => ({
  ...makeConfig(),
  id: validatorId.parse(id),
  nodes: nodes.map(([digit, power]) => ({
    name: `n${digit}`,
    id: mi(digit),
    principal: '',
    power,
  })),
});
const redfish = (host: string, uuid: string): Power => ({
  kind: 'redfish',
  url: `https://${host}`,
  system: '1',
  uuid,
  parameter: 'p',
});
const webhook = (path: string): Power => ({
  kind: 'webhook',
  url: `https://power.example/${path}`,
  parameter: 'p',
});

test.each<[string, Power, [number, Power][], boolean]>([
  ['the same node id', redfish('a', 'x'), [[1, false]], true],
  ['the same Redfish system', redfish('a', 'x'), [[2, redfish('a', 'y')]], true],
  ['the same UUID behind another address', redfish('a', 'x'), [[2, redfish('b', 'x')]], true],
  ['another Redfish system', redfish('a', 'x'), [[2, redfish('b', 'y')]], false],
  ['the same webhook', webhook('a'), [[2, webhook('a')]], true],
  ['another webhook', webhook('a'), [[2, webhook('b')]], false],
  [
    'a webhook that serves several machines',
    webhook('a'),
    [
      [2, webhook('a')],
      [3, webhook('a')],
    ],
    false,
  ],
])('%s', (_, power, nodes, isShared) => {
  const own = withNodes('hub-1', [1, power]);
  const neighbour = withNodes('hub-2', ...nodes);
  expect(findNodesOnMachine(own, mi(1), neighbour).length > 0).toBe(isShared);
  const found = findSharedMachines([own, neighbour]).find(({ validator }) => validator === own.id);
  expect(found?.neighbours).toEqual(isShared ? [other] : undefined);
});

test('a shared machine whose power Baton cannot cut is not listed', () => {
  expect(findSharedMachines([withNodes('a', [1, false]), withNodes('b', [1, false])])).toEqual([]);
});

test('neighbours are listed in order, and a machine is matched by its own keys only', () => {
  const own = withNodes('hub-1', [3, webhook('b')], [1, webhook('a')]);
  const fleet = [own, withNodes('hub-3', [1, false]), withNodes('hub-2', [1, false])];
  expect(findSharedMachines(fleet)).toEqual([
    { validator: 'hub-1', node: own.nodes[1], neighbours: ['hub-2', 'hub-3'] },
  ]);
  const neighbour = withNodes('hub-2', [2, webhook('a')], [4, webhook('b')]);
  expect(findNodesOnMachine(own, mi(1), neighbour)).toEqual([mi(2)]);
});

test('a node that has left the configuration is still recognized by its id', () => {
  const neighbour = withNodes('hub-2', [1, false], [2, false]);
  expect(findNodesOnMachine(withNodes('hub-1', [2, true]), mi(1), neighbour)).toEqual([mi(1)]);
});

const holder: Neighbour = {
  config: makeConfig(),
  node: amber,
  lease: makeLease(),
  report: makeReport({ armed: false }),
  verdict: undefined,
};
const member = { config: { ...makeConfig(), custody: 'gate' }, lease: undefined } as const;
const armed = { report: makeReport({ armed: true }) };
const prepared = { isPrepared: true, lease: undefined };

test.each<[string, Partial<Neighbour>, number | 'reports', string]>([
  ['a healthy holder', {}, 'reports', 'signing'],
  ['a standby', { lease: makeLease({ holder: birch }) }, 'reports', 'stopped'],
  ['a fenced holder', { lease: fencing({ phase: 'FENCED' }) }, 0, 'stopped'],
  ['a holder in a planned move', { lease: fencing() }, 0, 'unknown'],
  ['a failing holder', { verdict: 'failing' }, 'reports', 'stopped'],
  ['a suspect holder', { verdict: 'suspect' }, 0, 'unknown'],
  ['an unobservable holder', { verdict: 'unobservable' }, 1e6, 'unknown'],
  ['a holder on a halted chain', { verdict: 'halted' }, 0, 'unknown'],
  ['one that is fenced for that halt', { verdict: 'halted', lease: fencing() }, 0, 'stopped'],
  [
    'a node that has just received the key',
    { verdict: 'failing', lease: makeLease({ phase: 'RELEASED' }) },
    'reports',
    'signing',
  ],
  ['a silent holder that signs without the table', {}, 1e6, 'unknown'],
  ['a silent holder whose lease may still run', armed, 18_578, 'unknown'],
  ['a silent holder whose lease has lapsed', armed, 18_579, 'stopped'],
  [
    'a silent holder that its peers keep signing',
    { report: makeReport({ asks: [birch] }) },
    1e6,
    'unknown',
  ],
  ['an active-active member', { ...member, verdict: 'failing' }, 'reports', 'signing'],
  ['a member between two reports', member, 30_000, 'unknown'],
  ['a silent member', member, 33_000, 'stopped'],
  ['a member without a key', { ...member, report: makeReport({ signing: false }) }, 0, 'stopped'],
  ['a member that has never reported', { ...member, report: undefined }, 0, 'stopped'],
  ['a validator without a lease', { lease: undefined }, 0, 'stopped'],
  ['a holder whose report is gone', { report: undefined }, 'reports', 'unknown'],
  [
    'a holder that reports no signing',
    { report: makeReport({ signing: false }) },
    'reports',
    'unknown',
  ],
  ['a prepared validator with its own key', prepared, 'reports', 'signing'],
  ['a prepared validator whose guard is silent', { ...prepared, ...armed }, 1e6, 'unknown'],
  ['a prepared validator that fails', { ...prepared, verdict: 'failing' }, 0, 'unknown'],
  ['a prepared member that fails', { ...member, ...prepared, verdict: 'failing' }, 0, 'unknown'],
  ['a prepared validator whose key is elsewhere', { ...prepared, node: birch }, 0, 'stopped'],
])('%s', (_, change, silentMs, state) => {
  const heartbeat = { value: '', sinceMs: 0, hasChanged: silentMs === 'reports' };
  const waitedMs = silentMs === 'reports' ? 0 : silentMs;
  expect(getNeighbourState({ ...holder, ...change }, heartbeat, waitedMs)).toBe(state);
});

test('nothing is known about a holder whose heartbeat was not read', () => {
  expect(getNeighbourState({ ...holder, ...armed }, undefined, 1e6)).toBe('unknown');
});

test('silence counts from the last change of the heartbeat', () => {
  const heartbeat = { value: '', sinceMs: 10_000, hasChanged: false };
  expect(getNeighbourState({ ...holder, ...member }, heartbeat, 42_999)).toBe('unknown');
});

test('an enrolled validator has no key of its own', () => {
  expect(hasOwnKeyThere(holder)).toBe(false);
});

const lease = fencing();
const planHash = 'c'.repeat(64);
const ofPlan = {
  execution: lease.claim,
  planHash,
  state: 'approved',
  neighbours: [other],
} as const;
const ofCut = {
  execution: lease.claim,
  term: lease.term,
  node: amber,
  neighbours: [other],
} as const;
const earlier = { execution: run('earlier') };

test.each<[string, object, string]>([
  ['the approved plan names the neighbour', ofPlan, 'approved'],
  ['the neighbour came after the plan', { ...ofPlan, neighbours: undefined }, 'missing'],
  ['it names another neighbour', { ...ofPlan, neighbours: ['hub-3'] }, 'missing'],
  ['another plan was approved', { ...ofPlan, planHash: 'd'.repeat(64) }, 'missing'],
  ['it is an attestation', { ...ofCut, state: 'approved', purpose: 'attestation' }, 'missing'],
  ['the cut is approved', { ...ofCut, state: 'approved' }, 'approved'],
  ['it was approved before a takeover', { ...ofCut, ...earlier, state: 'approved' }, 'approved'],
  ['it was approved in another term', { ...ofCut, term: t(3), state: 'approved' }, 'missing'],
  ['the request is open', { ...ofCut, state: 'pending' }, 'pending'],
  ['the request has expired', { ...ofCut, state: 'pending', expiresAtMs: 1 }, 'refused'],
  ['an ended execution asked', { ...ofCut, ...earlier, state: 'pending' }, 'missing'],
  ['an earlier request was denied', { ...ofCut, ...earlier, state: 'denied' }, 'refused'],
  ['it was denied in an earlier incident', { ...ofCut, term: t(1), state: 'denied' }, 'missing'],
  ['another execution had the same plan', { ...ofPlan, ...earlier }, 'missing'],
  ['it was approved for another node', { ...ofCut, node: birch, state: 'approved' }, 'missing'],
  ['the request expires right now', { ...ofCut, state: 'pending', expiresAtMs: 5 }, 'refused'],
  ['the request was closed as expired', { ...ofCut, state: 'expired' }, 'refused'],
])('%s', (_, fields, result) => {
  const record = makeApproval({ expiresAtMs: 10, ...(fields as Partial<ApprovalRecord>) });
  expect(checkCutApproval(record, { lease, planHash, neighbours: [other], nowMs: 5 })).toBe(result);
});

test('a cut needs a record, which must name every neighbour', () => {
  const cut = { lease, planHash, neighbours: [other, validatorId.parse('hub-3')], nowMs: 5 };
  expect(checkCutApproval(undefined, cut)).toBe('missing');
  expect(checkCutApproval(makeApproval({ ...ofPlan, neighbours: [other] }), cut)).toBe('missing');
});
