import { expect, test } from 'vitest';
import {
  makeOutage,
  makeSnapshot,
  nowMs,
  type SnapshotOverrides,
} from '../../test/support/console.ts';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Attempt } from '../failover/attempts.ts';
import { endClaim } from '../safety/lease.ts';
import type { DisplayHealth } from './health.ts';
import { buildNodeViews } from './nodes.ts';
import { getOutlook } from './outlook.ts';

const predict = (health: DisplayHealth, change: SnapshotOverrides) => {
  const snapshot = makeSnapshot({ outage: makeOutage(), claimRunning: false, ...change });
  return getOutlook(snapshot, { health, nodes: buildNodeViews(snapshot) });
};
/** An unanswered request is repeated after a minute, and any other try after two seconds. */
const tried = (name: string, agoMs = 0): { attempts: Attempt[] } => ({
  attempts: [
    {
      execution: run('one'),
      startedMs: nowMs - 100_000,
      askedBy: 'watch',
      reason: 'Down.',
      end: { name, atMs: nowMs - agoMs, what: '', next: '', answeredBy: [], downMs: null },
    },
  ],
});
const released = { lease: fencing({ phase: 'RELEASED' }) };
const heldByWatermark = { reports: { [amber]: makeReport({ distress: 'FloorHolds: 9' }) } };
type Case = [string, DisplayHealth, SnapshotOverrides];

test.each<Case>([
  ['signs', 'healthy', tried('Expired')],
  ['has only missed some signatures', 'suspect', tried('Expired')],
  ['is on a halted chain that has not waited for it', 'halted', {}],
  ['has no configuration', 'failing', { config: undefined }],
  ['has no lease', 'failing', { lease: undefined }],
  ['is being retired', 'failing', { lease: makeLease({ phase: 'FENCING', claim: endClaim }) }],
])('Watch has nothing to do for a validator that %s', (_, health, change) => {
  expect(predict(health, change)).toBeNull();
});

test.each<Case>([
  ['the validator is paused', 'failing', { pause: { by: robin, reason: '', atMs: 0 } }],
  ['the fleet is frozen', 'failing', { frozen: { open: [], last: 1, sentence: '' } }],
  ['the watch is not seen running', 'failing', { watchAlive: null }],
  ['an approver denied the failover', 'failing', tried('Denied')],
  ['the stack is deployed as a dry run', 'failing', tried('DryRun')],
  ['the mode is watch', 'failing', { config: makeConfig({ policy: { mode: 'watch' } }) }],
  [
    'the watermark keeps the holder from signing',
    'halted',
    { ...tried('NotSigning'), ...heldByWatermark },
  ],
])('Baton starts nothing because %s', (_, health, change) => {
  expect(predict(health, change)).toEqual({
    isAutomatic: false,
    message: wording(),
  });
});

test.each<[...Case, ...string[]]>([
  ['has not tried yet', 'failing', {}],
  ['has not tried yet, despite the watermark', 'failing', heldByWatermark],
  ['has recorded no outage', 'failing', { ...tried('Expired', 1), outage: undefined }],
  ['has waited long enough', 'failing', tried('Expired', 60_000)],
  ['has a second left to wait', 'failing', tried('Expired', 59_000), '04:12:34'],
  ['has tried on a halted chain', 'halted', tried('Expired'), '04:13:33'],
  ['was interrupted', 'suspect', { lease: fencing() }],
  ['has released the key', 'suspect', released],
  // The back-off is a sixteenth once the holder signs or a standby is ready.
  ['sees the new holder sign', 'healthy', { ...released, ...tried('NotSigning', 1_000) }],
  ['has a ready standby again', 'failing', tried('CandidateNotReady', 1_000)],
  [
    'still has no ready standby',
    'failing',
    { ...tried('CandidateNotReady', 1_000), silent: [birch] },
    '04:12:34',
  ],
])('Baton continues by itself if it %s', (_, health, change, ...retryAt) => {
  const outlook = predict(health, change);
  expect(outlook).toEqual({ isAutomatic: true, message: wording() });
  expect(outlook?.message.match(/\d\d:\d\d:\d\d/g) ?? []).toEqual(retryAt);
});
