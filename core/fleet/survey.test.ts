import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  makeConfig,
  makeLease,
  withOneNode,
} from '../../test/support/core.ts';
import { makeBothSigning, makeReports } from '../../test/support/survey-reports.ts';
import { getReportIntervalMs } from '../guard/pace.ts';
import { epochMs } from '../safety/time.ts';
import {
  surveyPollIntervalMs,
  shouldPollAgain,
  neverDays,
  findContinuousSigners,
  findSilentNodes,
  maxSurveyPolls,
  type ReportSnapshot,
  findSuspectedSigners,
  getDrillAgeDays,
} from './survey.ts';

const dayMs = 86_400_000;
const now = epochMs(1_700_000_000_000);
const nodes = [amber, birch];

test('polls are further apart than a report can be delayed', () => {
  const { readTimeoutMs } = makeConfig().timing;
  expect(surveyPollIntervalMs).toBeGreaterThan(2 * readTimeoutMs);
});

test('the polls last longer than a live guard can be silent', () => {
  const { timing } = makeConfig();
  expect(surveyPollIntervalMs).toBeGreaterThan(
    getReportIntervalMs({ alert: false, holds: true, failed: false }, timing) +
      2 * timing.readTimeoutMs,
  );
  expect((maxSurveyPolls - 1) * surveyPollIntervalMs).toBeGreaterThan(
    getReportIntervalMs({ alert: false, holds: false, failed: false }, timing) +
      2 * timing.readTimeoutMs,
  );
});

describe('a silent guard', () => {
  test.each<[string, ReportSnapshot[], string[]]>([
    [
      'advanced between the first poll and the last',
      [makeReports(1), makeReports(1), makeReports(2)],
      [],
    ],
    ['did not advance', [makeReports(1), makeReports(2, { amber: { sequence: 1 } })], [amber]],
    ['went back', [makeReports(2), makeReports(3, { birch: { sequence: 1 } })], [birch]],
    ['never reported', [makeReports(1, { birch: null }), makeReports(2, { birch: null })], [birch]],
    ['reported for the first time', [makeReports(1, { birch: null }), makeReports(2)], []],
    ['cannot be detected from one poll', [makeReports(1)], []],
    ['cannot be detected without a poll', [], []],
  ])('%s', (_, polls, silent) => {
    expect(findSilentNodes(nodes, polls)).toEqual(silent);
  });
});

describe('two signers', () => {
  const four = [makeBothSigning(1), makeBothSigning(2), makeBothSigning(3), makeBothSigning(4)];
  test('are suspected if both report signing in four polls, each time in a new report', () => {
    expect(findSuspectedSigners(nodes, four)).toEqual([amber, birch]);
  });
  test.each<[string, ReportSnapshot[]]>([
    ['from one poll', four.slice(3)],
    ['from three polls', four.slice(1)],
    ['when one of them is alone', [makeReports(1), makeReports(2), makeReports(3), makeReports(4)]],
    ['when one closed in the first poll', [makeReports(1), ...four.slice(1)]],
    [
      'when one closed in between',
      [makeBothSigning(1), makeReports(2), makeBothSigning(3), makeBothSigning(4)],
    ],
    ['when one closed at last', [...four.slice(0, 3), makeReports(4)]],
    ['when one is missing', [...four.slice(0, 3), makeReports(4, { birch: null })]],
    [
      'when one did not advance at first',
      [
        makeBothSigning(1),
        makeBothSigning(2, { birch: { sequence: 1 } }),
        makeBothSigning(3),
        makeBothSigning(4),
      ],
    ],
    [
      'when one did not advance in the middle',
      [
        makeBothSigning(1),
        makeBothSigning(2),
        makeBothSigning(3, { birch: { sequence: 2 } }),
        makeBothSigning(4),
      ],
    ],
    [
      'when one did not advance at last',
      [
        makeBothSigning(1),
        makeBothSigning(2),
        makeBothSigning(3),
        makeBothSigning(4, { birch: { sequence: 3 } }),
      ],
    ],
  ])('are not suspected %s', (_, polls) => {
    expect(findSuspectedSigners(nodes, polls)).toEqual([]);
  });
  test('the sequence must advance between consecutive polls, not just since the first', () => {
    expect(
      findContinuousSigners(nodes, [
        makeBothSigning(1),
        makeBothSigning(5),
        makeBothSigning(3),
        makeBothSigning(6),
      ]),
    ).toEqual([]);
  });
  test('of three nodes only those that sign are named', () => {
    expect(findSuspectedSigners([...nodes, cedar], four)).toEqual([amber, birch]);
  });
});

describe('shouldPollAgain', () => {
  test.each<[string, ReportSnapshot[], boolean]>([
    ['is not needed with one signer', [makeReports(1)], false],
    [
      'may rule out the second signer',
      [makeBothSigning(1), makeBothSigning(2), makeBothSigning(3)],
      true,
    ],
    [
      'is not needed when the second signer is ruled out',
      [makeBothSigning(1), makeReports(2)],
      false,
    ],
    [
      'ends with the fourth',
      [makeBothSigning(1), makeBothSigning(2), makeBothSigning(3), makeBothSigning(4)],
      false,
    ],
  ])('%s', (_, polls, expected) => {
    expect(shouldPollAgain(nodes, polls)).toBe(expected);
  });
});

describe('the last drill', () => {
  const ago = (...days: number[]) => ({
    history: days.map((day) => ({ atMs: now - day * dayMs })),
  });
  test.each<[string, object, number]>([
    ['is the newest move, in whole days', ago(9, 3.9, 5), 3],
    ['is never negative', ago(-1), 0],
    ['is `neverDays` without a move', ago(), neverDays],
    ['is never more than that', ago(10_000), neverDays],
    ['is not required of a single node', { config: makeConfig(withOneNode) }, 0],
    ['is not required without duties', { verdict: 'inactive' }, 0],
  ])('%s', (_, change, days) => {
    const facts = { config: makeConfig(), lease: makeLease(), history: [], verdict: null };
    expect(getDrillAgeDays({ ...facts, ...change }, now)).toBe(days);
  });
});
