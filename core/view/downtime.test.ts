import { expect, test } from 'vitest';
import { makeOutage, makeSnapshot, nowMs } from '../../test/support/console.ts';
import { makeLease, proof, run } from '../../test/support/core.ts';
import type { Attempt } from '../failover/attempts.ts';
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
  expect(formatAttempt(ended('Expired'))).toContain('Downtime until this attempt ended: 7 s.');
  expect(formatAttempt(ended('Done'))).toContain('Downtime: 7 s.');
});

test('an approver who decided twice is named once', () => {
  expect(formatAttempt(ended('Done'))).toContain('Decided by alex.');
});
