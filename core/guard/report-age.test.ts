import fc from 'fast-check';
import { expect, test } from 'vitest';
import { amber, makeReport } from '../../test/support/core.ts';
import { estimateReportAge, noteReports, type ReportNotes } from './report-age.ts';

test('the true age is within the bounds, for any order of reports and reads', () => {
  const step = fc.tuple(fc.constantFrom('guard', 'watch', 'survey'), fc.nat(90_000));
  fc.assert(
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
