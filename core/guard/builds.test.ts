import { expect, test } from 'vitest';
import { nodeReport } from '../safety/report.ts';
import { appendProtocols, areBuildsCompatible } from './builds.ts';

test.each([
  [['2026-11-25', appendProtocols('next')], true],
  [['a', 'b'], true],
  [['a (protocols 1-2)', 'b (protocols 2-3)'], true],
  [['a (protocols 9-10)', 'b (protocols 10-11)'], true],
  [['a', 'b (protocols 2-3)'], false],
  [['a (protocols 1-2)', 'b (protocols 2-3)', 'c (protocols 3-4)'], false],
])('%j are compatible: %s', (builds, compatible) => {
  expect(areBuildsCompatible(builds)).toBe(compatible);
  expect(areBuildsCompatible(builds.toReversed())).toBe(compatible);
});

test('the longest name still fits into a report, with its range', () => {
  expect(nodeReport.shape.build.parse(appendProtocols('x'.repeat(80)))).toMatch(
    /\(protocols \d+-\d+\)$/,
  );
});
