import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { amber, birch, makeReport } from '../../test/support/core.ts';
import {
  estimateReportAge,
  getGuardLiveness,
  noteReports,
  type ReportNotes,
} from './report-age.ts';

test('the true age is within the bounds, for any order of reports and reads', async () => {
  const step = fc.tuple(fc.constantFrom('guard', 'watch', 'survey'), fc.nat(90_000));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const notes: Record<string, ReportNotes> = {};
      let [nowMs, writtenMs, report] = [0, 0, makeReport()];
      for (const [actor, afterMs] of steps) {
        nowMs += afterMs;
        if (actor === 'guard') {
          [writtenMs, report] = [nowMs, makeReport({ sequence: report.sequence + 1 })];
        } else {
          notes[actor] = noteReports(notes[actor], { [amber]: report }, nowMs);
        }
        const { minMs, maxMs } = estimateReportAge(report, Object.values(notes), nowMs);
        expect(minMs).toBeLessThanOrEqual(nowMs - writtenMs);
        expect(maxMs ?? Infinity).toBeGreaterThanOrEqual(nowMs - writtenMs);
      }
    }),
  );
});

test('a note keeps when each report was first seen, and when it was last not there', () => {
  const read = (before: ReportNotes | undefined, sequence: number, atMs: number) =>
    noteReports(before, { [amber]: makeReport({ sequence }), [birch]: undefined }, atMs);
  const unchanged = read(read(undefined, 7, 10), 7, 20);
  expect(unchanged).toEqual({
    atMs: 20,
    nodes: { [amber]: { sequence: 7, seenMs: 10, afterMs: null } },
  });
  expect(read(unchanged, 8, 30)).toEqual({
    atMs: 30,
    nodes: { [amber]: { sequence: 8, seenMs: 30, afterMs: 20 } },
  });
});

const note = (sequence: number, seenMs: number, afterMs: number | null): ReportNotes => ({
  atMs: 90,
  nodes: { [amber]: { sequence, seenMs, afterMs } },
});

test.each<[string, ReportNotes[], number, number | null]>([
  ['no note', [], 0, null],
  ['a note without the node', [{ atMs: 90, nodes: {} }], 0, 10],
  ['a note of an earlier report', [note(6, 70, 60)], 0, 10],
  ['a note of a later report', [note(8, 70, 60)], 0, null],
  ['a first note of this report', [note(7, 70, null)], 30, null],
  ['two notes of this report', [note(7, 70, 50), note(7, 80, 60)], 30, 40],
  ['notes that contradict each other', [note(7, 70, 50), note(6, 70, 60)], 30, 30],
])('the age of a report with %s', (_, notes, minMs, maxMs) => {
  expect(estimateReportAge(makeReport({ sequence: 7 }), notes, 100)).toEqual({ minMs, maxMs });
});

test.each([
  [15_000, 150_000, true, 'alive'],
  [15_001, 150_000, true, 'silent'],
  [35_000, 150_000, false, 'alive'],
  [35_001, null, false, 'silent'],
  [0, 150_001, true, 'unknown'],
  [0, null, true, 'unknown'],
])('a report of %s to %s ms ago (holder: %s) means %s', (minMs, maxMs, holds, expected) => {
  expect(getGuardLiveness({ minMs, maxMs }, holds)).toBe(expected);
});
