import { expect, test } from 'vitest';
import { makeSnapshot, nowMs, type SnapshotOverrides } from '../../test/support/console.ts';
import { amber, birch, robin } from '../../test/support/core.ts';
import type { RejoinProgress } from '../failover/fencing/quarantine.ts';
import { listAbsentNodes } from './rejoin.ts';

const fenced = (change: Partial<RejoinProgress> = {}): SnapshotOverrides => ({
  quarantined: [birch],
  rejoins: { [birch]: { obstacle: 'x', needsOperator: false, ...change } },
});
const pause = { by: robin, reason: 'upkeep', atMs: nowMs };
const readmit = 'baton readmit hub-1 birch';

test.each<[string, SnapshotOverrides, string | null, boolean]>([
  ['was just fenced', fenced(), null, true],
  ['is off', { ...fenced({ isStarted: false }), silent: [birch] }, null, true],
  ['is off, and not in quarantine', { silent: [birch] }, null, true],
  ['works, but SSM does not reach it', fenced({ isStarted: false }), readmit, true],
  ['has a fault that no report shows', fenced({ needsOperator: true }), readmit, false],
  ['belongs to a paused validator', { ...fenced(), pause }, readmit, false],
  ['has an unreadable record', { quarantined: [birch] }, readmit, false],
])('a node that %s', (_, change, command, isExpected) => {
  expect(listAbsentNodes(makeSnapshot(change), [amber, birch])).toMatchObject([
    { name: 'birch', command, isExpected },
  ]);
});
