import { describe, expect, test } from 'vitest';
import {
  makeOutage,
  makeSnapshot,
  nowMs,
  states,
  type SnapshotOverrides,
} from '../../test/support/console.ts';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  t,
  v,
  withCedar,
  withOneNode,
} from '../../test/support/core.ts';
import { makeReports } from '../../test/support/survey-reports.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';
import type { NodeReport } from '../safety/report.ts';
import { buildValidatorStatus } from '../view/status.ts';
import {
  computeTotals,
  formatSurveySummary,
  type FleetFacts,
  type SurveyResult,
  type Totals,
} from './survey-totals.ts';

const quiet: FleetFacts = {
  unseen: [],
  hasNotes: true,
  twoSigners: [],
  frozen: null,
  alertTestAgeDays: 0,
  table: { state: 'safe', sentence: 'Safe.' },
};

const toResult = (snapshot: ValidatorSnapshot): SurveyResult => ({
  snapshot,
  problems: buildValidatorStatus(snapshot).problems,
});
const survey = (change: SnapshotOverrides = {}): SurveyResult => toResult(makeSnapshot(change));

const alarmed = ['GuardsSilent', 'GuardsUnarmed', 'StandbysNotReady', 'NeedsPerson'] as const;
const count = (change: SnapshotOverrides): Partial<Totals> => {
  const totals = computeTotals([survey(change)], quiet);
  return Object.fromEntries(
    alarmed.flatMap((name) => (totals[name] ? [[name, totals[name]]] : [])),
  );
};

const holder = (report: Partial<NodeReport>) => ({ reports: makeReports(9, { amber: report }) });
const standby = (report: Partial<NodeReport> | null) => ({
  reports: makeReports(9, { birch: report }),
});
const pause = { by: robin, reason: 'Upgrade', atMs: nowMs };
const threeNodes = {
  config: makeConfig(withCedar),
  reports: { ...makeReports(9), [cedar]: makeReport({ node: cedar, signing: false }) },
};
const members = {
  config: { ...makeConfig(), custody: 'gate' as const },
  lease: undefined,
  ...standby({ signing: true }),
};
const abandoned = { lease: fencing(), claimRunning: false };
const restarting = holder({ distress: 'PlannedRestart: x' });
const handingOver = (agoMs: number): SnapshotOverrides => ({
  ...holder({ signing: false, distress: 'Starting: x' }),
  verdict: 'failing',
  outage: makeOutage({ excuse: 'HandOver', reports: { atMs: nowMs - agoMs, nodes: {} } }),
});
const silentStandby = { GuardsSilent: 1, StandbysNotReady: 1 };
const notReady = { StandbysNotReady: 1 };
const needsPerson = { NeedsPerson: 1 };

test.each<[string, SnapshotOverrides, Partial<Totals>]>([
  ['nothing wrong', {}, {}],
  ['a silent standby', { silent: [birch] }, silentStandby],
  ['two silent guards', { silent: [amber, birch] }, { ...silentStandby, GuardsSilent: 2 }],
  ['a silent standby beside a ready one', { ...threeNodes, silent: [birch] }, { GuardsSilent: 1 }],
  ['a standby that is being added', standby(null), {}],
  ['a silent standby that is drained', { silent: [birch], drains: { [birch]: 'drained' } }, {}],
  [
    'a silent holder that is drained',
    { silent: [amber], drains: { [amber]: 'draining' } },
    { GuardsSilent: 1 },
  ],
  [
    'a drained standby beside one that is not ready',
    { ...threeNodes, drains: { [cedar]: 'drained' }, quarantined: [birch] },
    notReady,
  ],
  ['a silent node in quarantine', { silent: [birch], quarantined: [birch] }, notReady],
  ['a standby that is not synced', standby({ synced: false }), notReady],
  ['a standby that lags', { head: 200 }, notReady],
  ['a standby in distress', standby({ distress: 'Disk full' }), notReady],
  [
    'a standby with its own key',
    standby({ distress: 'OwnKey: x' }),
    { ...notReady, ...needsPerson },
  ],
  ['a single node', { config: makeConfig(withOneNode) }, {}],
  ['a holder that is not armed', holder({ armed: false }), { GuardsUnarmed: 1 }],
  ['a holder that is armed for another term', holder({ armedTerm: t(3) }), { GuardsUnarmed: 1 }],
  ['a holder in distress', holder({ distress: 'Disk full' }), needsPerson],
  ['a planned restart', restarting, {}],
  [
    'a planned restart that Watch no longer sees',
    { ...restarting, watchAlive: false },
    needsPerson,
  ],
  ['a hand-over', handingOver(5_000), {}],
  ['a hand-over that Watch no longer sees', handingOver(60_000), needsPerson],
  ['a running failover', { lease: fencing(), ...holder({ armed: false }) }, {}],
  ['an abandoned term', abandoned, needsPerson],
  ['an abandoned term without duties', { ...abandoned, verdict: 'inactive' }, needsPerson],
  [
    'a new holder that waits for a duty',
    { lease: makeLease({ phase: 'RELEASED' }), claimRunning: false, verdict: 'inactive' },
    {},
  ],
  ['an unreadable item', { readErrors: { malformed: 'x', unreachable: false } }, needsPerson],
  ['a pause', { pause, silent: [birch], ...holder({ armed: false, distress: 'Disk full' }) }, {}],
  [
    'a pause in which Baton keeps it down',
    { pause, ...abandoned, verdict: 'failing' },
    needsPerson,
  ],
  ['two members', members, {}],
  ['a silent member', { ...members, silent: [birch] }, silentStandby],
  ['a drained member', { ...members, silent: [birch], drains: { [birch]: 'drained' } }, {}],
  [
    'a member in distress',
    { ...members, ...standby({ signing: true, distress: 'ArbiterSilent: x' }) },
    needsPerson,
  ],
])('what the alarms count of %s', (_, change, expected) => {
  expect(count(change)).toEqual(expected);
});

describe('the metrics of a fleet', () => {
  test('count each guard, each validator once, and the longest wait', () => {
    const results = [
      survey({ silent: [amber, birch] }),
      survey({ ...abandoned, silent: [birch] }),
      toResult(states['approval']!('hub-3')),
    ];
    const twoSigners = [{ validator: v, signers: [amber, birch] }];
    expect(computeTotals(results, { ...quiet, twoSigners, frozen: 'Frozen.' })).toMatchObject({
      SurveyDone: 1,
      Validators: 3,
      GuardsSilent: 3,
      TwoSigners: 1,
      NeedsPerson: 2,
      ApprovalWaitingSeconds: 95,
      DrillAgeDays: 12,
    });
  });

  test.each<[string, SurveyResult[], Partial<FleetFacts>, Partial<Totals>]>([
    ['an empty fleet', [], {}, { FleetPaused: 0, SurveyDone: 1 }],
    ['a paused fleet', [survey({ pause })], {}, { FleetPaused: 1, DrillAgeDays: 0 }],
    [
      'a partly paused fleet',
      [survey({ pause }), survey()],
      {},
      { FleetPaused: 0, ValidatorsPaused: 1 },
    ],
    [
      'an unseen validator',
      [survey({ pause })],
      { unseen: ['hub-2'] },
      { FleetPaused: 0, SurveyDone: 0, Validators: 2 },
    ],
    ['a survey without its notes', [survey()], { hasNotes: false }, { SurveyDone: 0 }],
    ['an unsafe table', [], { table: { state: 'unsafe', sentence: '' } }, { TableUnsafe: 1 }],
    [
      'a table in an unknown state',
      [],
      { table: { state: 'unknown', sentence: '' } },
      { TableUnsafe: 0 },
    ],
  ])('with %s', (_, results, facts, expected) => {
    expect(computeTotals(results, { ...quiet, ...facts })).toMatchObject(expected);
  });
});

test('the summary names five validators for each code, and stays within its limit', () => {
  const results = Array.from({ length: 7 }, (_, index) =>
    survey({ validator: `hub-${index}`, silent: [birch] }),
  );
  expect(formatSurveySummary(results, { ...quiet, unseen: ['hub-9'] })).toMatchSnapshot();
  expect(formatSurveySummary(results, { ...quiet, frozen: 'x'.repeat(3_000) })).toHaveLength(2_000);
});
