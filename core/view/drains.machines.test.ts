import { describe, expect, test } from 'vitest';
import { drainId } from '../../test/support/batch.ts';
import { makeSnapshot, nowMs } from '../../test/support/console.ts';
import {
  amber,
  birch,
  cedar,
  makeApproval,
  makeConfig,
  makeLease,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { makeDrain, makeDrainRecord, makeTenant } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makePlaced } from '../../test/support/placement.ts';
import type { MoveProgress } from '../drain/moves.ts';
import type { MachineFacts } from '../drain/obstacles.ts';
import type { DrainProgress } from '../drain/progress.ts';
import { removeExclusions, type Drain, type DrainEnd } from '../drain/record.ts';
import { BatonError } from '../errors.ts';
import type { BatchId, ValidatorId } from '../safety/ids.ts';
import { dayMs } from '../safety/time.ts';
import { buildDrainViews, findObstacles, splitObstacles, toMachineFacts } from './drains.ts';
import type { MonitoredSnapshot } from './monitored-status.ts';

const onAmber = { id: amber, name: 'amber' };
const onBirch = { id: birch, name: 'birch' };
const otherId = 'b'.repeat(12) as BatchId;
const makeFacts = (change: Partial<MachineFacts> = {}): MachineFacts => ({
  tenants: [],
  others: [],
  unreadable: [],
  restoredTable: null,
  ...change,
});

test('validators that only need another run share a line, and other obstacles stay', () => {
  const paused = { code: 'Paused', validator: 'hub-2' };
  const holds = (validator: string) => ({ code: 'StillHolds', validator });
  expect(splitObstacles([holds('hub-1'), paused, holds('hub-3')])).toEqual({
    left: wording('hub-1, hub-3'),
    others: [paused],
  });
  expect(splitObstacles([paused])).toEqual({ left: null, others: [paused] });
});

describe('the facts about machines', () => {
  const readErrors = { malformed: null, unreachable: false };
  const monitor = (id: string, change: Partial<MonitoredSnapshot> = {}): MonitoredSnapshot => ({
    validator: id as ValidatorId,
    config: undefined,
    appliedMs: 0,
    pause: undefined,
    dutyHealth: undefined,
    atMs: nowMs,
    readErrors,
    ...change,
  });

  test('include enrolled and prepared validators, but none without nodes', () => {
    const paused = { by: robin, reason: 'Upgrade', atMs: 0 };
    const snapshot = makeSnapshot({
      silent: [birch],
      quarantined: [birch],
      head: 9,
      pause: paused,
    });
    const { config, lease, reports } = snapshot;
    const prepared = makeConfig({ id: 'hub-2' });
    const monitored = [monitor('hub-2', { prepared }), monitor('hub-3')];
    const enrolled = { config, lease, reports, paused, silent: [birch], quarantined: [birch] };
    expect(toMachineFacts([snapshot], monitored, { sentence: 'Fine.' })).toEqual({
      ...makeFacts(),
      tenants: [
        { ...enrolled, head: 9, isPrepared: false },
        { config: prepared, isPrepared: true, lease: undefined },
      ],
    });
  });

  test('include what could not be read, and a restored table', () => {
    const error = new BatonError('TimingUnsafe', 'Refused.', { fix: '' });
    const snapshot = makeSnapshot({
      config: undefined,
      readErrors: { ...readErrors, malformed: 'bad' },
    });
    const monitored = [monitor('hub-2', { readErrors: { ...readErrors, error } })];
    expect(toMachineFacts([snapshot], monitored, { sentence: 'Copy.', next: 'adopt' })).toEqual({
      ...makeFacts(),
      unreadable: ['hub-1', 'hub-2'],
      restoredTable: { message: 'Copy.', next: 'adopt' },
    });
  });
});

describe('the obstacles to a drain of amber', () => {
  const list = (facts: Partial<MachineFacts>, ...drains: Drain[]): string[] =>
    findObstacles(makeFacts(facts), makeDrainRecord(makeDrain(), ...drains), makeDrain()).map(
      ({ validator, code }) => `${validator} ${code}`,
    );

  test('do not use the state of a validator that could not be read', () => {
    const tenants = [makeTenant(), makeTenant({}, makeConfig({ id: 'hub-2' }))];
    expect(list({ tenants, unreadable: [v] })).toEqual(['hub-1 Unreadable', 'hub-2 StillHolds']);
  });
  test('include the drain of the only standby', () => {
    const second = makeDrain({ id: otherId, machines: [onBirch] });
    expect(list({ tenants: [makeTenant()] }, second)).toEqual(['hub-1 Drained']);
  });
  test('do not include validators on other machines', () => {
    const config = { ...makePlaced('hub-2', { birch: {}, cedar: {} }), custody: 'gate' as const };
    expect(list({ tenants: [makeTenant({ lease: undefined }, config)] })).toEqual([]);
  });
  test.each([
    [1, 'hub-1 MachineFull'],
    [2, 'hub-1 StillHolds'],
  ])('count each validator once against a capacity of %i', (capacity, obstacle) => {
    const tenants = [
      makeTenant({}, makePlaced('hub-1', { amber: {}, birch: { capacity } })),
      makeTenant(
        { lease: makeLease({ holder: birch }) },
        makePlaced('hub-2', { birch: { capacity }, cedar: {} }),
      ),
    ];
    expect(list({ tenants })).toEqual([obstacle]);
  });
  test('count a validator that has left amber once', () => {
    const config = (id: string) => makePlaced(id, { amber: {}, birch: { capacity: 2 } });
    const moved = makeTenant({ lease: makeLease({ holder: birch }) }, config('hub-2'));
    expect(list({ tenants: [makeTenant({}, config('hub-1')), moved] })).toEqual([
      'hub-1 StillHolds',
    ]);
  });
});

describe('the view of a drain', () => {
  const origin = {
    id: drainId,
    kind: 'drain',
    machines: [onAmber],
    by: robin,
    reason: 'Kernel update.',
    atMs: 0,
  };
  const build = (drain: Drain, change: Partial<Parameters<typeof buildDrainViews>[0]> = {}) =>
    buildDrainViews({
      record: makeDrainRecord(drain),
      running: [],
      facts: makeFacts(),
      nowMs: 0,
      ...change,
    });
  const ended = (state: DrainEnd['state'], change: Partial<Drain> = {}): Drain =>
    makeDrain({ end: { state, atMs: 0, message: 'alex said no', next: '' }, ...change });
  const move = (state: MoveProgress['state']): MoveProgress => ({
    validator: v,
    from: amber,
    to: birch,
    term: t(1),
    config: '',
    execution: run('one'),
    wave: 1,
    state,
  });
  const makeProgress = (change: Partial<DrainProgress>): DrainProgress => ({
    drain: makeDrain(),
    state: 'moving',
    moves: [move('moved'), move('moving'), move('waiting')],
    wave: 2,
    waves: 4,
    approval: undefined,
    obstacles: [],
    ...change,
  });
  const follow = { what: 'follow', command: 'baton drain amber' };
  const stop = { what: 'stop', command: `baton cancel ${drainId}` };
  const undo = { what: 'undo', command: 'baton drain amber --undo' };
  const running = { ...origin, notes: [], obstacles: [], commands: [follow, stop] };
  const progress = { moved: 1, total: 3, wave: 2, waves: 4 };

  test.each(['moving', 'checking'] as const)(
    'that is %s shows its progress, also after a day',
    (state) => {
      expect(build(makeDrain(), { running: [makeProgress({ state })], nowMs: dayMs })).toEqual([
        { ...running, state, level: 'note', headline: wording('amber'), progress },
      ]);
    },
  );
  test('that waits for approval needs an operator', () => {
    const state = 'awaiting-approval';
    const approve = { what: 'approve', command: 'baton approve hub-1 --plan ffffffffffff' };
    const waiting = makeProgress({ state, approval: makeApproval() });
    expect(build(makeDrain(), { running: [waiting] })).toEqual([
      {
        ...running,
        state,
        level: 'act',
        headline: wording('amber'),
        progress,
        commands: [approve, follow, stop],
      },
    ]);
  });
  test('whose own progress was not read says so', () => {
    const other = makeProgress({ drain: makeDrain({ id: otherId }) });
    expect(build(makeDrain(), { running: [other] })).toEqual([
      { ...running, state: 'unknown', level: 'look', headline: wording('amber'), progress: null },
    ]);
  });
  test('that is safe offers the undo, with no reminder on the first day', () => {
    expect(build(ended('safe'), { nowMs: dayMs - 1 })).toEqual([
      {
        ...running,
        state: 'safe',
        level: 'note',
        headline: wording('amber'),
        progress: null,
        commands: [undo],
      },
    ]);
  });
  test.each([
    ['blocked', []],
    ['stopped', [wording('alex said no')]],
    ['cancelled', [wording('alex said no')]],
  ] as const)('that is %s is not safe, even without obstacles', (state, notes) => {
    expect(build(ended(state))).toEqual([
      {
        ...running,
        state,
        level: 'look',
        headline: wording('amber'),
        progress: null,
        notes,
        commands: [{ ...follow, what: 'continue' }, undo],
      },
    ]);
  });
  test('that was safe is blocked once a validator signs there again', () => {
    const facts = makeFacts({ tenants: [makeTenant()] });
    expect(build(ended('safe'), { facts, nowMs: dayMs })).toMatchObject([
      {
        state: 'blocked',
        obstacles: [{ code: 'StillHolds' }],
        notes: [wording('hub-1'), wording('1 d')],
      },
    ]);
  });
  test('leaves out machines that were undone or drained again', () => {
    const first = ended('safe', { machines: [onAmber, onBirch, { id: cedar, name: 'cedar' }] });
    const second = ended('safe', { id: otherId, machines: [onBirch] });
    const record = removeExclusions(makeDrainRecord(first, second), [cedar]);
    expect(build(first, { record }).map(({ machines }) => machines)).toEqual([
      [onAmber],
      [onBirch],
    ]);
  });
  test('is shown for a return only while that runs', () => {
    const change = { kind: 'return' as const, machines: [] };
    expect(build(makeDrain(change))).toMatchObject([{ kind: 'return' }]);
    expect(build(ended('done', change))).toEqual([]);
  });
});
