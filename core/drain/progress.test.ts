import { describe, expect, test } from 'vitest';
import { drainId, makeBatch, proposeMove } from '../../test/support/batch.ts';
import {
  amber,
  birch,
  makeApproval,
  makeConfig,
  makeLease,
  run,
  t,
} from '../../test/support/core.ts';
import { makeDrain, makeDrainRecord, makeTenant } from '../../test/support/drain.ts';
import { epochMs } from '../safety/time.ts';
import { moveStates, type MoveFacts, type MoveProgress } from './moves.ts';
import { getDrainProgress, isUnfinishedMove, type DrainFacts } from './progress.ts';
import { noDrains, type Drain, type DrainEnd } from './record.ts';

const lead = run(`hub-1.t1.drain-${drainId}`);
const batch = makeBatch();
const approval = makeApproval({ execution: lead });
const empty = { tenants: [], others: [], unreadable: [], restoredTable: null };
const occupied = { ...empty, tenants: [makeTenant()] };
const moved: MoveFacts = { lease: makeLease({ term: t(2), holder: birch, claim: lead }) };
const retired: MoveFacts = { lease: undefined };
const endAs = (state: DrainEnd['state']) => ({ end: { state, atMs: 1, message: '', next: '' } });

const getProgress = (changes: Partial<Drain>, facts: Partial<DrainFacts> = {}) => {
  const drain = makeDrain({ started: 1, ...changes });
  return getDrainProgress({
    record: makeDrainRecord(drain),
    drain,
    batch,
    moves: new Map(),
    approval: undefined,
    machines: null,
    nowMs: epochMs(10),
    ...facts,
  });
};

test.each<[string, Partial<Drain>, Partial<DrainFacts>]>([
  ['moving', {}, {}],
  ['moving', {}, { moves: new Map([['hub-1', moved]]) }],
  ['awaiting-approval', {}, { approval }],
  ['checking', {}, { moves: new Map(Object.entries({ 'hub-1': moved, 'hub-2': retired })) }],
  ['safe', endAs('safe'), { machines: empty }],
  ['blocked', endAs('safe'), { machines: occupied }],
  ['stopped', endAs('stopped'), { machines: occupied, approval }],
  ['cancelled', endAs('safe'), { record: noDrains }],
  ['done', { ...endAs('done'), kind: 'return', machines: [] }, {}],
])('a list is %s (case %#)', (state, changes, facts) => {
  expect(getProgress(changes, facts).state).toBe(state);
});

describe('an approval request', () => {
  test('is shown while it is the lead’s and pending', () => {
    expect(getProgress({}, { approval }).approval).toEqual(approval);
  });

  test.each<[string, Partial<DrainFacts>]>([
    ['of another execution', { approval: makeApproval() }],
    ['that has expired', { approval, nowMs: epochMs(approval.expiresAtMs) }],
    ['for a list without moves', { approval, batch: makeBatch({ moves: [] }) }],
  ])('%s is left out', (_, facts) => {
    expect(getProgress({}, facts).approval).toBeUndefined();
  });
});

test.each([
  [0, 0, { wave: 0, waves: 0 }],
  [1, 1, { wave: 1, waves: 1 }],
  [1, 3, { wave: 1, waves: 2 }],
  [3, 3, { wave: 2, waves: 2 }],
])('after %i of %i moves have begun: %j', (started, length, expected) => {
  const moves = Array.from({ length }, (_, index) => proposeMove(makeConfig({ id: `h${index}` })));
  expect(getProgress({ started }, { batch: makeBatch({ moves }) })).toMatchObject(expected);
});

test('only a machine that is still excluded has obstacles', () => {
  const onBirch = { id: birch, name: 'birch' };
  const machines = [{ id: amber, name: 'amber' }, onBirch];
  const record = makeDrainRecord(makeDrain({ machines: [onBirch] }));
  expect(getProgress({ machines }, { machines: occupied }).obstacles).toMatchObject([
    { validator: 'hub-1' },
  ]);
  expect(getProgress({ machines }, { machines: occupied, record }).obstacles).toEqual([]);
  expect(getProgress({ machines }).obstacles).toEqual([]);
});

test('a move is unfinished while it waits or moves', () => {
  expect(moveStates.filter((state) => isUnfinishedMove({ state } as MoveProgress))).toEqual([
    'waiting',
    'moving',
  ]);
});
