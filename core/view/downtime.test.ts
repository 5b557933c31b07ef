import { expect, test } from 'vitest';
import {
  makeOutage,
  makeSnapshot,
  nowMs,
  type SnapshotOverrides,
} from '../../test/support/console.ts';
import { makeLease, proof, run } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Attempt } from '../failover/attempts.ts';
import type { HistoryEvent } from '../failover/history.ts';
import { formatAttempt } from './attempt.ts';
import { findDowntimeMs, getMoveDowntimeMs, measureDowntimeMs } from './downtime.ts';

const execution = run('hub-1.t1.a');
const at = (seconds: number): number => nowMs + (seconds - 1_000) * 1_000;
const started: Attempt = { execution, startedMs: at(20), askedBy: 'watch', reason: 'Down' };
const ended = (name: string): Attempt => ({
  ...started,
  end: { name, atMs: nowMs, what: '', next: '', answeredBy: ['alex', 'alex'], downMs: 7_000 },
});

/** The fence proof is at second 30, and the move settles at second 40. */
const makeMove = (since: number | null, back: number | null) =>
  makeSnapshot({
    lease: makeLease({ claim: execution, evidence: { ...proof(), atMs: at(30) } }),
    history: [{ execution, atMs: at(40) }],
    attempts: [started],
    outage:
      since === null
        ? undefined
        : makeOutage({ sinceMs: at(since), backMs: back === null ? null : at(back) }),
  });

test.each([
  ['a failover: from the first missed duty to the first signature', 5, 38, 33],
  ['a switchover that Watch did not notice', null, null, null],
  ['a switchover that Watch noticed', 31, 39, 8],
  ['a holder that recovered before it was fenced', 5, 25, 20],
  ['a switchover after an earlier outage', 1, 9, null],
  ['a switchover before a later outage', 50, null, null],
  ['a failover whose signature only Verify has seen', 5, null, 34.75],
])('the downtime of %s', (_, since, back, seconds) => {
  expect(measureDowntimeMs(makeMove(since, back), execution)).toBe(seconds && seconds * 1_000);
});

test('a move has its downtime during the quarantine, and the recorded one after its end', () => {
  const move = makeMove(5, 38);
  expect(getMoveDowntimeMs(move, execution)).toBe(33_000);
  expect(getMoveDowntimeMs({ ...move, attempts: [ended('Done')] }, execution)).toBe(7_000);
  expect(getMoveDowntimeMs({ ...move, attempts: [] }, execution)).toBeNull();
});

test('the journal supplies the figure for an execution of an earlier release', () => {
  expect(findDowntimeMs([], ended('WentBack'))).toBe(7_000);
  expect(findDowntimeMs([], ended('Expired'))).toBeNull();
});

test('an attempt that left the validator down does not claim a final figure', () => {
  expect(formatAttempt(ended('Expired'))).toContainEqual(wording('7 s'));
  expect(formatAttempt(ended('Done'))).toContainEqual(wording('7 s'));
});

test('an approver who decided twice is named once', () => {
  expect(formatAttempt(ended('Done')).join().match(/alex/g)).toHaveLength(1);
});

const other = run('hub-1.t2.b');

test.each<[string, [number, number | null], SnapshotOverrides, string, number | null]>([
  ['an attempt that leaves it down counts until now', [35, null], { history: [] }, 'Expired', 965],
  ['a recovery that Watch has not recorded', [35, null], { history: [] }, 'Withdrawn', null],
  ['a recovery that Watch has recorded', [5, 25], { history: [] }, 'Withdrawn', 20],
  ['without a journal entry, an outage that is over', [5, 38], { attempts: [] }, 'Done', null],
  [
    'Verify has searched for so long that it pauses',
    [5, null],
    { history: [{ execution, atMs: at(150) }] },
    'Done',
    null,
  ],
  [
    'an outage that an earlier release has recorded',
    [5, 38],
    { outage: makeOutage({ gap: undefined }) },
    'Done',
    null,
  ],
  [
    'the entries of other executions are skipped',
    [5, 38],
    {
      attempts: [{ ...started, execution: other, startedMs: at(90) }, started],
      history: [
        { execution: other, atMs: at(1) },
        { execution, atMs: at(40) },
      ],
    },
    'Done',
    33,
  ],
])('downtime: %s', (_, outage, change, ending, seconds) => {
  const facts = makeSnapshot({ ...makeMove(...outage), ...change });
  expect(measureDowntimeMs(facts, execution, ending)).toBe(seconds && seconds * 1_000);
});

test.each<[string, SnapshotOverrides]>([
  ['has no lease', { lease: undefined }],
  ['is not settled', { lease: makeLease({ claim: execution, phase: 'RELEASED' }) }],
  ['has lost the lease to another', { lease: makeLease({ claim: other }) }],
  ['is not the one in the journal', { attempts: [{ ...ended('Done'), execution: other }] }],
])('a move that %s has no downtime yet', (_, change) => {
  expect(getMoveDowntimeMs(makeSnapshot({ ...makeMove(5, 38), ...change }), execution)).toBeNull();
});

test('the last output of Conclude takes precedence over the journal', () => {
  const events = [1_000, 2_000, 3_000].map((downMs): HistoryEvent => ({
    type: 'TaskStateExited',
    state: 'Conclude',
    atMs: 0,
    output: JSON.stringify({ downMs }),
  }));
  expect(findDowntimeMs(events, ended('Done'))).toBe(3_000);
});
