import { expect, test } from 'vitest';
import { nodeReport } from '../safety/report.ts';
import { withProtocols, workTogether } from './builds.ts';

test.each([
  [['2026-11-25', withProtocols('next')], true],
  [['a', 'b'], true],
  [['a (protocols 1-2)', 'b (protocols 2-3)'], true],
  [['a (protocols 9-10)', 'b (protocols 10-11)'], true],
  [['a', 'b (protocols 2-3)'], false],
  [['a (protocols 1-2)', 'b (protocols 2-3)', 'c (protocols 3-4)'], false],
])('%j are compatible: %s', (builds, compatible) => {
  expect(workTogether(builds)).toBe(compatible);
  expect(workTogether(builds.toReversed())).toBe(compatible);
});

test('the longest name still fits into a report, with its range', () => {
  expect(nodeReport.shape.build.parse(withProtocols('x'.repeat(80)))).toMatch(
    /\(protocols \d+-\d+\)$/,
  );
});
