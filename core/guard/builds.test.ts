import { expect, test } from 'vitest';
import { nodeReport } from '../safety/report.ts';
import {
  appendProtocols,
  areBuildsCompatible,
  checksAppliedBlock,
  findSettingsDigest,
} from './builds.ts';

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

test('a build has a digest only if the guard reports one', () => {
  expect(appendProtocols('1.2.3')).toMatch(/^1\.2\.3 \(protocols \d+-\d+\)$/);
  expect(findSettingsDigest(appendProtocols('1.2.3'))).toBe('');
  expect(findSettingsDigest(appendProtocols('1.2.3', 'Kabc'))).toBe('Kabc');
});

test.each([
  ['2026-11-25', false],
  ['a (protocols 1-2)', false],
  ['a (protocols 1-3)', true],
])('the build %s checks that its newest block is applied: %s', (build, expected) => {
  expect(checksAppliedBlock(build)).toBe(expected);
});
