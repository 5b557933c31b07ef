import fc from 'fast-check';
import { expect, test } from 'vitest';
import { amber, reportOf } from '../../test/support/core.ts';
import { ageOf, noteReports, type ReportNotes } from './report-age.ts';

test('the true age lies within its bounds, however reports and looks follow each other', () => {
  const step = fc.tuple(fc.constantFrom('guard', 'watch', 'survey'), fc.nat(90_000));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const notes: Record<string, ReportNotes> = {};
      let [nowMs, writtenMs, report] = [0, 0, reportOf()];
      for (const [who, afterMs] of steps) {
        nowMs += afterMs;
        if (who === 'guard') {
          [writtenMs, report] = [nowMs, reportOf({ sequence: report.sequence + 1 })];
        } else {
          notes[who] = noteReports(notes[who], { [amber]: report }, nowMs);
        }
        const { leastMs, mostMs } = ageOf(report, Object.values(notes), nowMs);
        expect(leastMs).toBeLessThanOrEqual(nowMs - writtenMs);
        expect(mostMs ?? Infinity).toBeGreaterThanOrEqual(nowMs - writtenMs);
      }
    }),
  );
});
