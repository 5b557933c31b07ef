import { expect, test } from 'vitest';
import { birch, robin, run } from '../../../test/support/core.ts';
import { epochMs } from '../../safety/time.ts';
import { plannedMove, isStillPlanned, getUpcomingMove, type PlannedMove } from './planned-move.ts';

const move: PlannedMove = {
  execution: run('one'),
  to: birch,
  notBeforeMs: 1_000,
  notAfterMs: 2_000,
  by: robin,
  reason: 'Upgrade.',
};

test('only the planned execution may continue', () => {
  expect(isStillPlanned(move, run('one'))).toBe(true);
  expect(isStillPlanned(move, run('two'))).toBe(false);
  expect(isStillPlanned({ ...move, cancelledBy: robin }, run('one'))).toBe(false);
  expect(isStillPlanned(undefined, run('one'))).toBe(false);
});

test('a move is upcoming until its window ends', () => {
  expect(getUpcomingMove(move, epochMs(0))).toBe(move);
  expect(getUpcomingMove(move, epochMs(1_999))).toBe(move);
  expect(getUpcomingMove(move, epochMs(2_000))).toBe(undefined);
  expect(getUpcomingMove({ ...move, cancelledBy: robin }, epochMs(0))).toBe(undefined);
  expect(getUpcomingMove(undefined, epochMs(0))).toBe(undefined);
});

test.each<[string, Record<string, unknown>, boolean]>([
  ['as it is', {}, true],
  ['cancelled', { cancelledBy: robin }, true],
  ['at the beginning of time', { notBeforeMs: 0, notAfterMs: 0 }, true],
  ['before it', { notBeforeMs: -1 }, false],
  ['ended before it', { notAfterMs: -1 }, false],
  ['within a millisecond', { notBeforeMs: 1.5 }, false],
  ['ended within one', { notAfterMs: 1.5 }, false],
  ['by an empty name', { by: '' }, false],
  ['by a very long name', { by: 'x'.repeat(2_049) }, false],
  ['by a long name', { by: 'x'.repeat(2_048) }, true],
  ['without a reason', { reason: '' }, false],
  ['with a very long reason', { reason: 'x'.repeat(1_001) }, false],
  ['with a long reason', { reason: 'x'.repeat(1_000) }, true],
  ['cancelled by an empty name', { cancelledBy: '' }, false],
  ['cancelled by a very long name', { cancelledBy: 'x'.repeat(2_049) }, false],
  ['cancelled by a long name', { cancelledBy: 'x'.repeat(2_048) }, true],
  ['with another field', { colour: 'red' }, false],
])('a record %s', (_, options, accepted) => {
  expect(plannedMove.safeParse({ ...move, ...options }).success).toBe(accepted);
});
