import { expect, test } from 'vitest';
import { birch, makeReport } from '../../../test/support/core.ts';
import { encodeTakeoverWait } from '../../guard/takeover-wait.ts';
import type { ValidatorId } from '../../safety/ids.ts';
import type { NodeReport } from '../../safety/report.ts';
import { hasSameHeartbeat, trackHeartbeat } from './fence-progress.ts';

const waiting = (beat: number): string =>
  encodeTakeoverWait('a'.repeat(32), { beat, remainingMs: null });

test('a heartbeat dates from the read that first showed it', () => {
  const progress = { heartbeats: {} };
  const reads = [7, 7, 8, 8].map((sequence, index) =>
    trackHeartbeat(progress, makeReport({ sequence }), 1_000 * (index + 1)),
  );
  const first = { value: '7/', sinceMs: 1_000, hasChanged: false };
  const second = { value: '8/', sinceMs: 3_000, hasChanged: true };
  expect(reads).toEqual([first, first, second, second]);
});

test('each guard on a machine has its own heartbeat', () => {
  const progress = { heartbeats: {} };
  trackHeartbeat(progress, makeReport(), 1);
  trackHeartbeat(progress, makeReport({ validator: 'hub-2' as ValidatorId }), 2);
  trackHeartbeat(progress, makeReport({ node: birch }), 3);
  expect(Object.values(progress.heartbeats)).toEqual(
    [1, 2, 3].map((sinceMs) => ({ value: '7/', sinceMs, hasChanged: false })),
  );
});

test.each<[string, Partial<NodeReport>, Partial<NodeReport>, boolean]>([
  ['nothing has changed', {}, {}, true],
  ['the guard has reported again', {}, { sequence: 8 }, false],
  ['the report is of another node', {}, { node: birch }, false],
  ['a new guard has begun to wait', {}, { rival: waiting(1) }, false],
  ['a waiting guard has signalled again', { rival: waiting(1) }, { rival: waiting(2) }, false],
  ['a waiting guard has gone silent', { rival: waiting(1) }, { rival: waiting(1) }, true],
  ['a rival does not wait to take over', {}, { rival: 'b'.repeat(32) }, true],
])('whether the heartbeat is the same if %s', (_, before, after, expected) => {
  expect(hasSameHeartbeat(makeReport(before), makeReport(after))).toBe(expected);
});
