import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  withOneNode,
} from '../../test/support/core.ts';
import { makeDrain, makeTenant } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { endClaim } from '../safety/lease.ts';
import {
  listObstacles,
  listReadyPeers,
  needsDetails,
  type MachineFacts,
  type Tenant,
} from './obstacles.ts';
import type { ExcludedNodes } from './record.ts';

const list = (facts: Partial<MachineFacts>, excluded: ExcludedNodes = {}): string[] =>
  listObstacles(
    { tenants: [], others: [], unreadable: [], restoredTable: null, ...facts },
    { drain: makeDrain(), excluded: { [amber]: 'draining', ...excluded } },
  ).map(({ code, next }) => `${code}: ${next}`);

const onBirch = { holder: birch, candidate: birch };
const member = (options: Partial<Tenant>): Partial<Tenant> => ({
  config: { ...makeConfig(), custody: 'gate' },
  lease: undefined,
  reports: { [birch]: makeReport({ node: birch, signing: true }) },
  ...options,
});
const prepared = (holder: string): Partial<Tenant> => ({
  config: makeConfig({ holder }),
  isPrepared: true,
  lease: undefined,
});

describe('what is in the way of a reboot of amber', () => {
  test.each<[string, Partial<Tenant>, string]>([
    ['a holder that could move', {}, 'StillHolds: baton drain amber'],
    ['a paused holder', { paused: { by: robin, reason: 'RPC' } }, 'Paused: baton resume hub-1'],
    ['a holder without a ready standby', { silent: [birch] }, 'NotReady: baton doctor hub-1'],
    ['a single node', { config: makeConfig(withOneNode) }, 'NoStandby: '],
    ['a move away that has not released', { lease: fencing() }, 'MoveUnderWay: baton status hub-1'],
    ['a move towards it', { lease: fencing({ holder: birch, candidate: amber }) }, 'MoveUnderWay'],
    [
      'a key that it has just received',
      { lease: makeLease({ phase: 'RELEASED' }) },
      'MoveUnderWay',
    ],
    ['a retirement without a proof', { lease: fencing({ claim: endClaim }) }, 'Unsettled'],
    ['a prepared validator that signs there', prepared('amber'), 'NotEnrolled: baton doctor hub-1'],
    ['a member whose peer is silent', member({ silent: [birch] }), 'ActiveActive: baton gate show'],
    ['a member whose peer has never reported', member({ reports: {} }), 'ActiveActive'],
  ])('includes %s', (_, tenant, expected) => {
    expect(list({ tenants: [makeTenant(tenant)] })).toEqual([expect.stringContaining(expected)]);
  });

  test.each<[string, Partial<Tenant>]>([
    ['a standby', { lease: makeLease(onBirch) }],
    [
      'the former holder of a released key',
      { lease: makeLease({ ...onBirch, phase: 'RELEASED' }) },
    ],
    ['an ended lease', { lease: fencing({ claim: endClaim, phase: 'FENCED' }) }],
    ['a prepared validator that signs elsewhere', prepared('birch')],
    ['a member with a ready peer', member({})],
    ['a validator without a lease', { lease: undefined }],
    ['a failover that waits to go elsewhere', { lease: makeLease(onBirch), failsOverTo: cedar }],
    [
      'a prepared validator whose holder is none of its nodes',
      { ...prepared('amber'), config: { ...makeConfig(), holder: 'gone' } },
    ],
  ])('does not include %s', (_, tenant) => {
    expect(list({ tenants: [makeTenant(tenant)] })).toEqual([]);
  });

  test('a node on another drained machine is neither a standby nor a peer', () => {
    expect(list({ tenants: [makeTenant(member({}))] }, { [birch]: 'draining' })).toEqual([
      'ActiveActive: baton gate show hub-1',
    ]);
    expect(list({ tenants: [makeTenant()] }, { [birch]: 'drained' })).toEqual([
      'Drained: baton drain birch --undo',
    ]);
  });

  test('a full machine is named as the reason', () => {
    const base = makeConfig();
    const config = { ...base, nodes: base.nodes.map((node) => ({ ...node, capacity: 1 })) };
    const other = { config: { ...config, id: 'hub-2' as ValidatorId }, lease: makeLease(onBirch) };
    expect(list({ tenants: [makeTenant({ config })], others: [other] })).toEqual([
      expect.stringContaining('MachineFull'),
    ]);
  });

  test('what cannot be known counts as in the way', () => {
    const restoredTable = { message: 'The table was restored.', next: 'baton recover --adopt' };
    expect(list({ restoredTable, unreadable: ['hub-9' as ValidatorId] })).toEqual([
      'TableRestored: baton recover --adopt',
      'Unreadable: baton status hub-9',
    ]);
  });
});

describe('the message of an obstacle', () => {
  const explain = (facts: Partial<MachineFacts>) =>
    listObstacles(
      { tenants: [], others: [], unreadable: [], restoredTable: null, ...facts },
      { drain: makeDrain(), excluded: {} },
    );
  const status = 'baton status hub-1';
  const unfinished = wording('hub-1', 'amber');

  test.each<[string, string, Partial<Tenant>, string]>([
    ['MoveUnderWay', unfinished, { lease: fencing() }, status],
    ['MoveUnderWay', unfinished, { lease: fencing({ holder: birch, candidate: amber }) }, status],
    [
      'MoveUnderWay',
      wording('hub-1', 'amber'),
      { lease: makeLease(onBirch), failsOverTo: amber },
      status,
    ],
    ['Unsettled', wording('hub-1', 'amber'), { lease: fencing({ claim: endClaim }) }, status],
    ['NotEnrolled', wording('hub-1', 'amber'), prepared('amber'), 'baton doctor hub-1'],
    ['ActiveActive', wording('hub-1'), member({ reports: {} }), 'baton gate show hub-1'],
  ])('%s (case %#)', (code, message, tenant, next) => {
    expect(explain({ tenants: [makeTenant(tenant)] })).toEqual([
      { code, validator: 'hub-1', message, next },
    ]);
  });

  test('gives each holder its own reason', () => {
    const paused = { config: makeConfig({ id: 'hub-2' }), paused: { by: robin, reason: 'RPC' } };
    const obstacles = explain({ tenants: [makeTenant(), makeTenant(paused)] });
    expect(obstacles.map(({ message }) => message)).toEqual([
      wording('hub-1', 'amber'),
      wording('hub-2', 'amber', 'robin'),
    ]);
  });

  test('names a validator that cannot be read', () => {
    expect(explain({ unreadable: ['hub-9' as ValidatorId] })).toEqual([
      {
        code: 'Unreadable',
        validator: 'hub-9',
        message: wording('hub-9'),
        next: 'baton status hub-9',
      },
    ]);
  });
});

test.each<[string, Partial<Tenant>, boolean]>([
  ['a holder', {}, true],
  ['an active-active member', member({}), true],
  ['a standby', { lease: makeLease(onBirch) }, false],
  ['a validator without a lease', { lease: undefined }, false],
  ['a prepared validator', member({ isPrepared: true }), false],
])('whether the reports of %s on any drained machine are needed', (_, tenant, expected) => {
  const machines = [{ id: cedar, name: 'cedar' }, ...makeDrain().machines];
  expect(needsDetails({ kind: 'drain', machines }, makeTenant(tenant))).toBe(expected);
});

test.each([
  [{}, [birch]],
  [{ signing: false }, []],
  [{ synced: false }, []],
])('a ready peer signs and is synced on another machine: %j', (changes, peers) => {
  const reports = { [amber]: makeReport(), [birch]: makeReport({ node: birch, ...changes }) };
  const scope = { drain: makeDrain(), excluded: {} };
  expect(listReadyPeers(makeTenant(member({ reports })), scope)).toEqual(peers);
});
