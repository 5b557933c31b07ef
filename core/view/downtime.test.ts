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
  ['a failover: from the first missed duty to the signature that Watch saw', 5, 38, 33],
  ['a failover whose signature Verify saw first', 5, 44, 35],
  ['a switchover that Watch did not notice: from the fence proof', null, null, 10],
  ['a switchover that Watch noticed late: still from the fence proof', 37, 42, 10],
  ['a holder that recovered before it was fenced: both gaps', 5, 25, 30],
  ['a switchover after an earlier outage', 1, 9, 10],
  ['a switchover before a later outage', 50, null, 10],
  ['a holder that recovered just as the execution started: both gaps', 5, 20, 25],
  ['a signature that Watch saw together with the fence proof: one gap', 5, 30, 25],
])('the downtime of %s', (_, since, back, seconds) => {
  expect(measureDowntimeMs(makeMove(since, back), execution)).toBe(seconds * 1_000);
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

test.each<[string, [number | null, number | null], SnapshotOverrides, number | null]>([
  ['without a lease or an outage there is none', [null, null], { lease: undefined }, null],
  [
    'the proof of another execution does not count',
    [null, null],
    { lease: makeLease({ claim: other, evidence: proof({ atMs: at(30) }) }) },
    null,
  ],
  ['without a proof it is the outage', [5, 38], { lease: makeLease({ claim: execution }) }, 33],
  ['an outage that begins as the move settles counts', [40, null], { lease: undefined }, 0],
  ['an unsettled move counts from the outage until now', [35, null], { history: [] }, 965],
  ['an unsettled switchover counts from the proof until now', [null, null], { history: [] }, 970],
  ['without a journal entry an outage that is over does not count', [5, 38], { attempts: [] }, 10],
  [
    'the entries of other executions are skipped',
    [5, 38],
    {
      attempts: [{ ...started, execution: other, startedMs: at(90) }, started],
      history: [
        { execution: other, atMs: at(10) },
        { execution, atMs: at(40) },
      ],
    },
    33,
  ],
])('downtime: %s', (_, outage, change, seconds) => {
  const facts = makeSnapshot({ ...makeMove(...outage), ...change });
  expect(measureDowntimeMs(facts, execution)).toBe(seconds === null ? null : seconds * 1_000);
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

test('an outage that began after the move had settled is not its downtime', () => {
  const unfenced = { ...makeMove(50, null), lease: makeLease() };
  expect(measureDowntimeMs(unfenced, execution)).toBeNull();
});
