import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeApproval,
  makeConfig,
  makeLease,
  run,
  t,
  v,
  withCedar,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import {
  makeBothSigning,
  makeSurveyResult,
  makeReports,
} from '../../test/support/survey-reports.ts';
import type { ValidatorConfig } from '../config/config.ts';
import { getReportIntervalMs } from '../guard/pace.ts';
import type { NodeReport } from '../safety/report.ts';
import { epochMs } from '../safety/time.ts';
import {
  surveyPollIntervalMs,
  daysSince,
  isLivenessUnknown,
  evaluateValidator,
  evaluateBroken,
  shouldPollAgain,
  neverDays,
  findContinuousSigners,
  findSilentNodes,
  maxSurveyPolls,
  type ReportSnapshot,
  type SurveyedValidator,
} from './survey.ts';

const dayMs = 86_400_000;
const now = epochMs(1_700_000_000_000);
const nodes = [amber, birch];

const surveyed = (options: Partial<SurveyedValidator> = {}): SurveyedValidator => ({
  config: makeConfig(),
  lease: makeLease(),
  claimRunning: true,
  polls: [makeReports(1), makeReports(2)],
  quarantined: [],
  loads: {},
  open: undefined,
  history: [{ atMs: now }],
  ...options,
});
const evaluate = (options: Partial<SurveyedValidator> = {}) =>
  evaluateValidator(surveyed(options), { paused: false, nowMs: now });
const noFindings = makeSurveyResult();

describe('a drained machine', () => {
  const silentBirch = [makeReports(1), makeReports(2, { birch: { sequence: 1 } })];
  test('may be silent, and is not missed as the only standby', () => {
    expect(evaluate({ polls: silentBirch, excluded: { [birch]: 'drained' } })).toEqual(noFindings);
  });
  test('does not make up for another standby that is not ready', () => {
    expect(evaluate({ config: makeConfig(withCedar), excluded: { [birch]: 'drained' } })).toEqual({
      ...noFindings,
      guardsSilent: [cedar],
      standbyNotReady: true,
    });
  });
  test('must not be silent while it holds the key', () => {
    const polls = [makeReports(1), makeReports(2, { amber: { sequence: 1 } })];
    expect(evaluate({ polls, excluded: { [amber]: 'draining' } }).guardsSilent).toEqual([amber]);
  });
});

test('a healthy fleet has no findings', () => {
  expect(evaluate()).toStrictEqual(noFindings);
});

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
    expect(evaluate({ polls }).guardsSilent).toEqual(silent);
  });
});

describe('two signers', () => {
  const four = [makeBothSigning(1), makeBothSigning(2), makeBothSigning(3), makeBothSigning(4)];
  test('are suspected if both report signing in four polls, each time in a new report', () => {
    expect(evaluate({ polls: four }).signers).toEqual([amber, birch]);
    expect(
      evaluateValidator(surveyed({ polls: four }), { paused: true, nowMs: now }).signers,
    ).toEqual([amber, birch]);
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
    expect(evaluate({ polls }).signers).toEqual([]);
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
    const config = makeConfig(withCedar);
    expect(evaluate({ config, polls: four })).toMatchObject({
      signers: [amber, birch],
      guardsSilent: [cedar],
    });
  });
});

describe('shouldPollAgain', () => {
  test.each<[string, ReportSnapshot[], boolean]>([
    ['is needed before the first poll', [], true],
    ['is needed after the first poll', [makeReports(1)], true],
    ['is not needed when all have advanced', [makeReports(1), makeReports(2)], false],
    [
      'may see the silent one advance',
      [makeReports(1), makeReports(2, { birch: { sequence: 1 } })],
      true,
    ],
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
    [
      'ends with the fourth, even if a guard is silent',
      [makeReports(1), makeReports(1), makeReports(1), makeReports(1)],
      false,
    ],
  ])('%s', (_, polls, expected) => {
    expect(shouldPollAgain(nodes, { polls })).toBe(expected);
  });
});

test.each<[string, ReportSnapshot[], boolean]>([
  ['after one poll', [makeReports(1)], true],
  ['while one is silent in three', [makeReports(1), makeReports(1), makeReports(1)], true],
  ['when all have advanced', [makeReports(1), makeReports(2)], false],
  [
    'when one is silent in all four',
    [makeReports(1), makeReports(1), makeReports(1), makeReports(1)],
    false,
  ],
])('liveness is unknown %s: %o', (_, polls, unknown) => {
  expect(isLivenessUnknown(nodes, { polls })).toBe(unknown);
  expect(isLivenessUnknown(nodes, { before: makeReports(0), polls })).toBe(false);
});

describe("a standby's lag", () => {
  const lags = (
    first: Parameters<typeof makeReports>[1],
    last: Parameters<typeof makeReports>[1],
  ): boolean => evaluate({ polls: [makeReports(1, first), makeReports(2, last)] }).standbyNotReady;
  test("compares its last report with the holder's height at the first poll", () => {
    expect(
      lags({ amber: { height: 100 } }, { amber: { height: 200 }, birch: { height: 95 } }),
    ).toBe(false);
    expect(
      lags({ amber: { height: 100 } }, { amber: { height: 200 }, birch: { height: 94 } }),
    ).toBe(true);
  });
  test("is ignored if the holder's height is unknown", () => {
    expect(lags({ amber: null }, { amber: { height: 200 }, birch: { height: 1 } })).toBe(false);
    expect(
      lags({ amber: { height: null } }, { amber: { height: 200 }, birch: { height: 1 } }),
    ).toBe(false);
  });
});

describe('an unarmed guard', () => {
  const unarmed = (options: Partial<NodeReport>, more: Partial<SurveyedValidator> = {}): boolean =>
    evaluate({
      polls: [makeReports(1), makeReports(2), makeReports(3, { amber: options })],
      ...more,
    }).guardUnarmed;
  test('is one that is not armed, or is armed for another term', () => {
    expect(unarmed({})).toBe(false);
    expect(unarmed({ armed: false })).toBe(true);
    expect(unarmed({ armedTerm: t(2) })).toBe(true);
    expect(unarmed({ armedTerm: undefined })).toBe(true);
    expect(
      unarmed({ armedTerm: t(2) }, { lease: makeLease({ term: t(2), releasedTerm: t(2) }) }),
    ).toBe(false);
  });
  test('is reported only for the holder', () => {
    expect(
      evaluate({ polls: [makeReports(1), makeReports(2, { birch: { armed: false } })] })
        .guardUnarmed,
    ).toBe(false);
    const lease = makeLease({ holder: birch });
    expect(
      evaluate({ lease, polls: [makeReports(1), makeReports(2, { birch: { armed: false } })] })
        .guardUnarmed,
    ).toBe(true);
  });
  test('is reported only as silent if it never reported', () => {
    expect(
      evaluate({ polls: [makeReports(1, { amber: null }), makeReports(2, { amber: null })] }),
    ).toMatchObject({ guardsSilent: [amber], guardUnarmed: false });
    expect(evaluate({ polls: [] }).guardUnarmed).toBe(false);
  });
  test('is expected under policy hold', () => {
    const config = makeConfig({
      policy: { approvers: ['role/approver'], onControlPlaneLoss: 'hold' },
    });
    expect(unarmed({ armed: false }, { config })).toBe(false);
  });
  test('is not reported during a failover', () => {
    expect(unarmed({ armed: false }, { lease: fencing() })).toBe(false);
  });
});

describe('a standby', () => {
  const notReady = (
    options: Partial<NodeReport> | null,
    more: Partial<SurveyedValidator> = {},
  ): boolean =>
    evaluate({
      polls: [makeReports(1, { birch: options }), makeReports(2, { birch: options })],
      ...more,
    }).standbyNotReady;
  test.each<[string, Partial<NodeReport> | null]>([
    ['never reported', null],
    ['is not synced', { synced: false }],
    ['is behind the holder', { height: 94 }],
    ['is of another build', { build: 'b2 (protocols 2-3)' }],
  ])('that %s is not ready', (_, options) => {
    expect(notReady(options)).toBe(true);
  });
  test('at the maximum allowed lag is ready', () => {
    expect(notReady({ height: 95 })).toBe(false);
  });
  test('that was fenced and not readmitted is not ready, but another one can be', () => {
    expect(evaluate({ quarantined: [birch] }).standbyNotReady).toBe(true);
    expect(evaluate({ quarantined: [amber] }).standbyNotReady).toBe(false);
  });
  test('whose guard is silent is not ready', () => {
    expect(
      evaluate({ polls: [makeReports(1), makeReports(2, { birch: { sequence: 1 } })] }),
    ).toMatchObject({
      guardsSilent: [birch],
      standbyNotReady: true,
    });
  });
  test('is evaluated by its newest report', () => {
    expect(
      evaluate({
        polls: [
          makeReports(1, { birch: { synced: false } }),
          makeReports(2, { birch: { synced: false } }),
          makeReports(3),
        ],
      }).standbyNotReady,
    ).toBe(false);
  });
  test('is compared with the last height of a silent holder, if it has reported one', () => {
    const stale = { amber: { sequence: 1, height: 1_000 } };
    expect(evaluate({ polls: [makeReports(1, stale), makeReports(2, stale)] })).toMatchObject({
      guardsSilent: [amber],
      standbyNotReady: true,
    });
    expect(
      evaluate({ polls: [makeReports(1, { amber: null }), makeReports(2, { amber: null })] })
        .standbyNotReady,
    ).toBe(false);
  });
  test('is never the holder itself', () => {
    expect(
      evaluate({
        lease: makeLease({ holder: birch }),
        polls: [makeReports(1, { amber: null }), makeReports(2, { amber: null })],
      }).standbyNotReady,
    ).toBe(true);
  });
  test('one ready standby is enough, and a single-node validator needs none', () => {
    const three = makeConfig(withCedar);
    expect(evaluate({ config: three }).standbyNotReady).toBe(false);
    const item: ValidatorConfig = { ...makeConfig(), nodes: makeConfig().nodes.slice(0, 1) };
    expect(evaluate({ config: item }).standbyNotReady).toBe(false);
  });
  test('is not ready if no report could be read', () => {
    expect(evaluate({ polls: [] }).standbyNotReady).toBe(true);
  });
});

describe('an operator', () => {
  test('is needed if a term is unfinished and its execution has ended', () => {
    expect(evaluate({ lease: fencing(), claimRunning: false }).needsPerson).toEqual(
      wording('term 2', 'FENCING'),
    );
    expect(evaluate({ lease: fencing() }).needsPerson).toBe(null);
    expect(
      evaluate({ lease: makeLease({ claim: run('one') }), claimRunning: false }).needsPerson,
    ).toBe(null);
  });
  test('is needed if a standby has its own key', () => {
    const polls = [makeReports(1), makeReports(2, { birch: { distress: 'OwnKey: it has one.' } })];
    expect(evaluate({ polls }).needsPerson).toContain('birch');
  });
  test("is needed if the holder reports distress, while a standby's distress only disqualifies it", () => {
    const distress = 'DiskFull: no space.';
    expect(
      evaluate({ polls: [makeReports(1), makeReports(2, { amber: { distress } })] }).needsPerson,
    ).toEqual(wording(amber, 'DiskFull: no space.'));
    expect(
      evaluate({ polls: [makeReports(1, { amber: { distress } }), makeReports(2)] }).needsPerson,
    ).toBe(null);
    expect(
      evaluate({ polls: [makeReports(1), makeReports(2, { birch: { distress } })] }),
    ).toStrictEqual({
      ...noFindings,
      standbyNotReady: true,
    });
    expect(evaluate({ polls: [makeReports(1), makeReports(2, { amber: null })] }).needsPerson).toBe(
      null,
    );
    expect(evaluate({ polls: [] }).needsPerson).toBe(null);
    expect(
      evaluate({ polls: [makeReports(1), makeReports(2, { amber: { distress } }), makeReports(3)] })
        .needsPerson,
    ).toBe(null);
  });
  test('is needed for an unreadable item, and two signers are still detected', () => {
    const broken = {
      validator: v,
      reason: 'lease#hub-1: term is 0',
      nodes,
      polls: [makeBothSigning(1), makeBothSigning(2), makeBothSigning(3), makeBothSigning(4)],
    };
    expect(evaluateBroken({ ...broken, paused: false })).toStrictEqual({
      ...noFindings,
      signers: [amber, birch],
      needsPerson: broken.reason,
    });
    expect(evaluateBroken({ ...broken, paused: true, polls: [] })).toStrictEqual({
      ...noFindings,
      paused: true,
    });
  });
});

describe('a pending approval', () => {
  const waits = (options: Parameters<typeof makeApproval>[0]): number =>
    evaluate({ open: makeApproval({ expiresAtMs: now + 60_000, ...options }) })
      .approvalWaitingSeconds;
  test('is timed from its creation', () => {
    expect(waits({ createdAtMs: now - 61_999 })).toBe(61);
    expect(waits({ createdAtMs: now + 5_000 })).toBe(0);
  });
  test('of an older version is timed from its expiry', () => {
    expect(waits({})).toBe(840);
  });
  test.each<[string, Parameters<typeof makeApproval>[0]]>([
    ['approved', { state: 'approved' }],
    ['denied', { state: 'denied' }],
    ['over', { expiresAtMs: now }],
  ])('is no longer pending when it is %s', (_, options) => {
    expect(waits({ createdAtMs: now - 60_000, ...options })).toBe(0);
  });
  test('is pending until the moment it expires', () => {
    expect(waits({ createdAtMs: now - 60_000, expiresAtMs: now + 1 })).toBe(60);
  });
});

describe('the last drill', () => {
  test('is the newest move, in whole days', () => {
    expect(
      evaluate({
        history: [{ atMs: now - 9 * dayMs }, { atMs: now - 3 * dayMs }, { atMs: now - 5 * dayMs }],
      }).drillAgeDays,
    ).toBe(3);
    expect(daysSince(now - 2 * dayMs + 1, now)).toBe(1);
    expect(daysSince(now + dayMs, now)).toBe(0);
  });
  test('is `neverDays` if the validator was never moved, and never more than that', () => {
    expect(evaluate({ history: [] }).drillAgeDays).toBe(neverDays);
    expect(evaluate({ history: [{ atMs: 0 }] }).drillAgeDays).toBe(neverDays);
    expect(neverDays).toBe(9_999);
  });
  test('is not required of a single-node validator', () => {
    const config: ValidatorConfig = { ...makeConfig(), nodes: makeConfig().nodes.slice(0, 1) };
    expect(evaluate({ config, history: [] }).drillAgeDays).toBe(0);
  });
});

test('a pause silences every finding except two signers', () => {
  const polls = [
    makeReports(1, { birch: null }),
    makeReports(1, { birch: null, amber: { armed: false } }),
  ];
  const open = makeApproval({ expiresAtMs: now + 60_000 });
  const loud = surveyed({ polls, open, history: [], lease: makeLease() });
  expect(evaluateValidator(loud, { paused: false, nowMs: now })).toStrictEqual({
    ...noFindings,
    guardsSilent: [amber, birch],
    guardUnarmed: true,
    standbyNotReady: true,
    approvalWaitingSeconds: 840,
    drillAgeDays: neverDays,
  });
  expect(evaluateValidator(loud, { paused: true, nowMs: now })).toStrictEqual({
    ...noFindings,
    paused: true,
  });
});

describe('a validator without duties', () => {
  const needsOperator = (options: Partial<SurveyedValidator>) =>
    evaluate({ claimRunning: false, ...options }).needsPerson !== null;

  test('needs no operator while its new holder waits for a duty', () => {
    const lease = makeLease({ phase: 'RELEASED' });
    expect(needsOperator({ lease, verdict: 'inactive' })).toBe(false);
    expect(needsOperator({ lease, verdict: 'healthy' })).toBe(true);
  });
  test('needs an operator if its move has ended before the release', () => {
    expect(needsOperator({ lease: fencing(), verdict: 'inactive' })).toBe(true);
  });
  test('is never overdue for a drill', () => {
    const history = [{ atMs: now - 100 * dayMs }];
    expect(evaluate({ history, verdict: 'inactive' })).toEqual(noFindings);
    expect(evaluate({ history, verdict: 'healthy' })).not.toEqual(noFindings);
  });
});
