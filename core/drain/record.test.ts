import { describe, expect, test } from 'vitest';
import { drainId } from '../../test/support/batch.ts';
import { amber, birch, cedar } from '../../test/support/core.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { upgradeReasonPrefix } from '../compat/legacy-text.ts';
import type { BatchId } from '../safety/ids.ts';
import {
  addDrain,
  changeDrain,
  drainRecord,
  endDrain,
  excludeStrictly,
  findDrain,
  getUndoCommand,
  formatMachineNames,
  getExcludedNodes,
  getRetryCommand,
  listDrainedMachines,
  listExcludedMachines,
  listRunningDrains,
  pruneDrains,
  removeExclusions,
  type DrainEnd,
  type DrainRecord,
} from './record.ts';

const otherId = 'b'.repeat(12) as BatchId;
const unknownId = 'c'.repeat(12) as BatchId;
const onAmber = { id: amber, name: 'amber' };
const onBirch = { id: birch, name: 'birch' };
const first = makeDrain();
const second = makeDrain({ id: otherId, machines: [onBirch] });
const ofAmber = { node: amber, drain: drainId };
const ofBirch = { node: birch, drain: otherId };
const both: DrainRecord = { version: 4, exclusions: [ofAmber, ofBirch], drains: [first, second] };
const endAs = (state: DrainEnd['state'], atMs = 9): DrainEnd => ({
  state,
  atMs,
  message: 'It ended.',
  next: 'baton status',
});

describe('the stored record', () => {
  test('keeps every field', () => {
    const stored = {
      version: 1,
      exclusions: [{ ...ofAmber, strictSinceMs: 1, safeSinceMs: 2 }],
      drains: [
        { ...first, started: 3, checkingSinceMs: 1, notified: 'end', notifier: 'ab' },
        { ...second, kind: 'return', end: endAs('done') },
      ],
    };
    expect(drainRecord.parse(stored)).toEqual(stored);
  });

  test('lets no reason forge a line', () => {
    const { drains } = drainRecord.parse({ ...both, drains: [makeDrain({ reason: 'a\nb' })] });
    expect(drains[0]?.reason).toBe('a b');
  });
});

test('a drain is found by its id, and runs until it has an end', () => {
  expect(findDrain(both, otherId)).toBe(second);
  expect(findDrain(both, unknownId)).toBeUndefined();
  const drains = [{ ...first, end: endAs('safe') }, second];
  expect(listRunningDrains({ ...both, drains })).toEqual([second]);
});

test('a second drain of a machine takes over its exclusion, and relaxes nothing', () => {
  const times = { strictSinceMs: 1, safeSinceMs: 2 };
  const record = { ...both, exclusions: [ofAmber, { ...ofBirch, ...times }] };
  const added = makeDrain({ id: unknownId, machines: [onBirch, { id: cedar, name: 'cedar' }] });
  expect(addDrain(record, added)).toEqual({
    version: 4,
    exclusions: [
      ofAmber,
      { node: birch, drain: unknownId, ...times },
      { node: cedar, drain: unknownId },
    ],
    drains: [first, second, added],
  });
});

test('a change affects only its own drain', () => {
  expect(changeDrain(both, otherId, { started: 2 })).toEqual({
    ...both,
    drains: [first, { ...second, started: 2 }],
  });
});

test('a strict exclusion affects only its own machines, and keeps its first time', () => {
  const strict = excludeStrictly(excludeStrictly(both, drainId, 5), drainId, 8);
  expect(strict).toEqual({ ...both, exclusions: [{ ...ofAmber, strictSinceMs: 5 }, ofBirch] });
  expect(getExcludedNodes(strict)).toEqual({ [amber]: 'drained', [birch]: 'draining' });
});

describe('the end of a drain', () => {
  test.each<[DrainEnd['state'], object, object]>([
    ['safe', { strictSinceMs: 5 }, { strictSinceMs: 5, safeSinceMs: 9 }],
    ['safe', { strictSinceMs: 5, safeSinceMs: 6 }, { strictSinceMs: 5, safeSinceMs: 6 }],
    ['blocked', { strictSinceMs: 5 }, {}],
    ['blocked', { strictSinceMs: 5, safeSinceMs: 6 }, { strictSinceMs: 5, safeSinceMs: 6 }],
  ])('as %s turns the exclusion %j into %j', (state, before, after) => {
    const record = { ...both, exclusions: [{ ...ofAmber, ...before }, ofBirch] };
    expect(endDrain(record, drainId, endAs(state))).toEqual({
      version: 4,
      exclusions: [{ ...ofAmber, ...after }, ofBirch],
      drains: [{ ...first, end: endAs(state) }, second],
    });
  });

  test('changes nothing if the drain has ended or is gone', () => {
    const cancelled = endDrain(both, drainId, endAs('cancelled'));
    expect(endDrain(cancelled, drainId, endAs('safe'))).toEqual(cancelled);
    expect(endDrain(both, unknownId, endAs('safe'))).toEqual(both);
  });
});

test('an undo frees only the named machines', () => {
  const undone = removeExclusions(both, [amber]);
  expect(undone).toEqual({ ...both, exclusions: [ofBirch] });
  const machines = [onAmber, onBirch];
  expect(listExcludedMachines(both, { machines })).toEqual(machines);
  expect(listExcludedMachines(undone, { machines })).toEqual([onBirch]);
});

describe('a drained machine', () => {
  test.each([
    [undefined, false],
    [endAs('blocked'), false],
    [endAs('safe'), true],
  ])('is listed with its latest drain, whose end is %j', (end, isSafe) => {
    const drain = makeDrain({ id: otherId, machines: [onAmber, onBirch], end });
    expect(listDrainedMachines(makeDrainRecord(first, drain))).toEqual([
      { ...onAmber, drain, isSafe },
      { ...onBirch, drain, isSafe },
    ]);
  });

  test('is named by its id if its drain lacks it, and left out if its drain is gone', () => {
    const exclusions = [{ node: cedar, drain: drainId }, ofBirch];
    expect(listDrainedMachines({ ...both, exclusions, drains: [first] })).toEqual([
      { id: cedar, name: cedar, drain: first, isSafe: false },
    ]);
  });
});

test('an ended list is kept for an hour, or for as long as it excludes a machine', () => {
  const end = endAs('safe', 1_000);
  const running = makeDrain({ id: unknownId });
  const drains = [{ ...first, end }, { ...second, end }, running];
  const record = { ...both, exclusions: [ofAmber], drains };
  expect(pruneDrains(record, 3_600_999)).toEqual(record);
  expect(pruneDrains(record, 3_601_000)).toEqual({ ...record, drains: [drains[0], running] });
});

test('a machine with two node ids is named once, in messages and in commands', () => {
  const machines = [onAmber, { id: cedar, name: 'amber' }, onBirch];
  expect(formatMachineNames(machines)).toBe('amber, birch');
  expect(getUndoCommand(machines)).toBe('baton drain amber birch --undo');
  expect(getRetryCommand({ kind: 'drain', machines })).toBe('baton drain amber birch');
  const retry = (reason: string) => getRetryCommand({ kind: 'return', machines: [], reason });
  expect(retry('Back home.')).toBe('baton switchover --preferred');
  expect(retry(`${upgradeReasonPrefix} 0.6.0`)).toBe('baton upgrade');
});
