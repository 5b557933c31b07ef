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
import type { Attempt } from '../failover/attempts.ts';
import { endClaim } from '../safety/lease.ts';
import { buildNodeViews } from './nodes.ts';
import { getOutlook } from './outlook.ts';
import type { DisplayHealth } from './signing-status.ts';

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
const limit = ', unless an hourly limit is reached';
const halt = ', if the holder is still down and the chain waits for it';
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
])('Baton starts nothing because %s', (reason, health, change) => {
  expect(predict(health, change)).toEqual({
    isAutomatic: false,
    message: `Baton starts nothing by itself, because ${reason}.`,
  });
});

test.each<Case>([
  [`starts an execution now${limit}`, 'failing', {}],
  [`starts an execution now${limit}`, 'failing', heldByWatermark],
  [`starts an execution now${limit}`, 'failing', { ...tried('Expired', 1), outage: undefined }],
  [`tries again now${limit}`, 'failing', tried('Expired', 60_000)],
  ['tries again at 2026-11-28 04:12:34 UTC', 'failing', tried('Expired', 59_000)],
  [`tries again at 2026-11-28 04:13:33 UTC${halt}`, 'halted', tried('Expired')],
  ['starts an execution now', 'suspect', { lease: fencing() }],
  ['continues once the chain shows whether it signs', 'suspect', released],
  // The back-off is a sixteenth once the holder signs or a standby is ready.
  ['tries again now', 'healthy', { ...released, ...tried('NotSigning', 1_000) }],
  [`tries again now${limit}`, 'failing', tried('CandidateNotReady', 1_000)],
  [
    'tries again at 2026-11-28 04:12:34 UTC',
    'failing',
    { ...tried('CandidateNotReady', 1_000), silent: [birch] },
  ],
])('Baton %s: %s', (plan, health, change) => {
  expect(predict(health, change)).toEqual({ isAutomatic: true, message: `Baton ${plan}.` });
});
