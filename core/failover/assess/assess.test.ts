import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  proof,
  robin,
  t,
  withCedar,
  withOneNode,
} from '../../../test/support/core.ts';
import { hashJson } from '../../canonical.ts';
import type { NodeReport } from '../../safety/report.ts';
import { epochMs } from '../../safety/time.ts';
import { byHand, byWatch, makeAssessInput, noApprovers } from '../../../test/support/assess.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { updateOutage } from '../../watch/outage.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';
import { describeLoweringRisk } from '../lower-floor.ts';

/** The complete plan, or the code, message and next command when there is none. */

const byDrill = {
  ...byWatch,
  kind: 'switchover' as const,
  cause: { kind: 'drill' as const, by: 'schedule', reason: 'Drill.' },
};
const ago = (...seconds: number[]): AssessInput['history'] =>
  seconds.map((s) => ({ execution: `x${s}`, atMs: 100_000_000 - s * 1_000 }));
const drilled = (...seconds: number[]): AssessInput['history'] =>
  seconds.map((s) => ({ execution: `hub-1.t1.drill-there-${s}`, atMs: 100_000_000 - s * 1_000 }));
const withBirchReport = (options: Partial<NodeReport>): AssessInput['reports'] => ({
  [amber]: makeReport(),
  [birch]: makeReport({ node: birch, ...options }),
});
const refused = (code: string, sentence: string, next: string): AssessmentFields => ({
  decision: 'refused',
  code,
  sentence,
  next,
});
type AssessmentFields = Record<string, unknown>;
/** Omits the preconditions, which have their own tests. */
const assess = (input: AssessInput): AssessmentFields => {
  const { gates, ...rest } = assessRequest(input);
  expect(gates.length).toBeGreaterThan(0);
  return rest;
};

describe('refusals', () => {
  const cases: [string, () => Partial<AssessInput>, AssessmentFields][] = [
    [
      'not enrolled',
      () => ({ lease: undefined }),
      refused('LeaseMissing', wording('hub-1'), 'baton apply validators.yaml'),
    ],
    [
      'cancelled, also after its window',
      () => ({ window: { notAfterMs: epochMs(1), cancelled: true }, request: byHand }),
      refused('Cancelled', wording(), 'baton status hub-1'),
    ],
    [
      'its window is over to the millisecond',
      () => ({ window: { notAfterMs: epochMs(100_000_000), cancelled: false }, request: byHand }),
      refused('WindowOver', wording('1970-01-02 03:46:40'), 'baton switchover hub-1'),
    ],
    [
      'paused, even requested by an operator',
      () => ({ paused: { by: robin, reason: 'Upgrade', atMs: 0 }, request: byHand }),
      refused('Paused', wording('hub-1', 'robin'), 'baton resume hub-1'),
    ],
    [
      'policy watch',
      () => ({ config: makeConfig({ policy: { mode: 'watch' } }) }),
      refused('Watching', wording('hub-1'), 'baton failover hub-1'),
    ],
    [
      'another execution runs',
      () => ({ lease: fencing(), claimRunning: true }),
      refused('ClaimRunning', wording('term 2'), 'baton explain one'),
    ],
    [
      'the chain has halted and waits for others, even requested by an operator',
      () => ({ verdict: 'halted', waitsFor: 'others', request: byHand }),
      refused('ChainHalted', wording(), wording()),
    ],
    [
      'the chain has halted for an unknown reason',
      () => ({ verdict: 'halted' }),
      refused('ChainHalted', wording(), wording('baton failover hub-1')),
    ],
    [
      'unobservable',
      () => ({ verdict: 'unobservable' }),
      refused('Unobservable', wording(), 'baton status hub-1'),
    ],
    [
      'healthy',
      () => ({ verdict: 'healthy' }),
      refused('Recovered', wording(), 'baton status hub-1'),
    ],
    [
      'suspect',
      () => ({ verdict: 'suspect' }),
      refused('Recovered', wording(), 'baton status hub-1'),
    ],
    [
      'a failover just under the cool-down ago, counted from the latest',
      () => ({ ...noApprovers, history: ago(599, 86_400) }),
      refused('CoolDown', wording('599 s', '600 s'), 'baton failover hub-1'),
    ],
    [
      'as many failovers within a day as are allowed',
      () => ({ ...noApprovers, history: ago(700, 5_000, 86_399) }),
      refused('CircuitBreaker', wording(), 'baton failover hub-1'),
    ],
    ...(['suspect', 'failing', 'unobservable'] as const).map(
      (verdict): [string, () => Partial<AssessInput>, AssessmentFields] => [
        `a drill of a validator that is ${verdict}`,
        () => ({ verdict, request: byDrill }),
        refused('NotQuiet', wording('hub-1', verdict, 'term 1', 'HELD'), 'baton status hub-1'),
      ],
    ),
    [
      'a drill of a term that is moving',
      () => ({ verdict: 'healthy', lease: fencing(), request: byDrill }),
      refused('NotQuiet', wording('hub-1', 'term 2', 'FENCING'), 'baton status hub-1'),
    ],
    [
      'a drill where policy is watch',
      () => ({
        verdict: 'healthy',
        request: byDrill,
        config: makeConfig({ policy: { mode: 'watch' } }),
      }),
      refused('Watching', wording('hub-1'), 'baton failover hub-1'),
    ],
    [
      'to the holder itself',
      () => ({ request: { ...byHand, to: amber } }),
      refused('CandidateIsHolder', wording('amber'), 'baton status hub-1'),
    ],
    [
      'to an unknown node',
      () => ({ request: { ...byHand, to: cedar } }),
      refused('NoCandidate', wording(cedar, 'hub-1'), 'baton status hub-1'),
    ],
    [
      'to a standby that is not ready',
      () => ({ request: { ...byHand, to: birch }, reports: withBirchReport({ synced: false }) }),
      refused('CandidateNotReady', wording('birch'), 'baton status hub-1'),
    ],
    [
      'to a standby whose guard is silent, however good its last report',
      () => ({ request: { ...byHand, to: birch }, silent: [birch] }),
      refused('CandidateNotReady', wording('birch'), 'baton status hub-1'),
    ],
    [
      'no standby at all',
      () => ({
        config: makeConfig(withOneNode),
      }),
      refused('NoCandidate', wording('hub-1'), wording()),
    ],
    [
      'no standby that is ready',
      () => ({ config: makeConfig(withCedar), reports: withBirchReport({ synced: false }) }),
      refused('CandidateNotReady', wording('birch', 'cedar'), 'baton status hub-1'),
    ],
  ];
  test.each(cases)('%s', (_, makeOverrides, expected) => {
    expect(assess(makeAssessInput(makeOverrides()))).toStrictEqual(expected);
  });
});

describe('conditions that do not prevent a plan', () => {
  test.each<[string, () => Partial<AssessInput>]>([
    [
      'a window that is open for another millisecond',
      () => ({ window: { notAfterMs: epochMs(100_000_001), cancelled: false } }),
    ],
    [
      'policy watch, requested by an operator',
      () => ({ config: makeConfig({ policy: { mode: 'watch' } }), request: byHand }),
    ],
    ['a claim whose execution has ended', () => ({ lease: fencing(), verdict: 'healthy' })],
    ['a settled lease whose last execution still runs', () => ({ claimRunning: true })],
    ['a stolen term within the cool-down', () => ({ lease: fencing(), history: ago(1) })],
    [
      'unobservable, requested by an operator',
      () => ({ verdict: 'unobservable', request: byHand }),
    ],
    ['healthy, requested by an operator', () => ({ verdict: 'healthy', request: byHand })],
    ['suspect, requested by an operator', () => ({ verdict: 'suspect', request: byHand })],
    [
      'a switchover of a healthy one',
      () => ({ verdict: 'healthy', request: { ...byWatch, kind: 'switchover' } }),
    ],
    ['exactly the cool-down', () => ({ history: ago(600) })],
    ['fewer failovers than allowed', () => ({ history: ago(1_200, 5_000) })],
    ['one of three that is a day old', () => ({ history: ago(1_200, 5_000, 86_400) })],
    [
      'drills, for the circuit breaker',
      () => ({ history: [...drilled(1_200, 1_300, 1_400, 1_500), ...ago(5_000, 6_000)] }),
    ],
    [
      'a drill when all is well',
      () => ({ verdict: 'healthy', request: byDrill, history: ago(1, 2, 3) }),
    ],
    [
      'a switchover requested by an operator whatever the verdict',
      () => ({ verdict: 'failing', request: { ...byHand, kind: 'switchover' } }),
    ],
    [
      'cool-down and circuit breaker, requested by an operator',
      () => ({ history: ago(1, 2, 3), request: byHand }),
    ],
    [
      'the holder that never reported',
      () => ({ reports: { [birch]: makeReport({ node: birch }) } }),
    ],
  ])('%s', (_, makeOverrides) => {
    expect(assessRequest(makeAssessInput(makeOverrides()))).toMatchObject({
      decision: 'proceed',
      plan: { candidate: birch },
    });
  });
});

describe('the choice of standby', () => {
  const heights = (b: number, c: number): AssessInput => {
    const reports = {
      [amber]: makeReport(),
      [birch]: makeReport({ node: birch, height: b }),
      [cedar]: makeReport({ node: cedar, height: c }),
    };
    return makeAssessInput({ config: makeConfig(withCedar), reports });
  };
  const getCandidate = (input: AssessInput): string => {
    const found = assessRequest(input);
    return found.decision === 'proceed' ? found.plan.candidate : found.code;
  };
  test('is the highest ready one, and the first in the file on a tie', () => {
    expect(getCandidate(heights(99, 100))).toBe(cedar);
    expect(getCandidate(heights(100, 99))).toBe(birch);
    expect(getCandidate(heights(100, 100))).toBe(birch);
    expect(getCandidate(heights(90, 97))).toBe(cedar);
  });
  test('is the requested one, even if another is higher', () => {
    expect(getCandidate({ ...heights(99, 100), request: { ...byHand, to: birch } })).toBe(birch);
  });
});

test('the complete plan', () => {
  const config = makeConfig({
    policy: { approvers: ['role/approver'], approvalMs: 1_001 },
    timing: { quarantineMs: 2_500 },
  });
  const found = assess(
    makeAssessInput({
      config,
      lease: makeLease({ term: t(4), holder: birch }),
      reports: withBirchReport({}),
    }),
  );
  expect(found).toStrictEqual({
    decision: 'proceed',
    nodes: [
      { id: birch, name: 'birch' },
      { id: amber, name: 'amber' },
    ],
    plan: {
      validator: 'hub-1',
      kind: 'failover',
      execution: 'one',
      cause: byWatch.cause,
      term: 4,
      phase: 'HELD',
      holder: birch,
      candidate: amber,
      accepts: ['relinquished', 'stopped', 'powered-off'],
      approval: { required: true, quorum: 1, approvers: ['role/approver'] },
      config: 'c'.repeat(64),
    },
    planHash: '5c2574d260b2d1e61fc2235cdb10e45c279363cfa55b245a2d225ad99a7d494d',
    approvalRequired: true,
    approvalSeconds: 2,
    quarantineSeconds: 3,
    sentence: wording('birch', birch, 'amber', amber, 'hub-1', 'term 5'),
  });
});

test('another candidate gives another plan', () => {
  const found = assessRequest(makeAssessInput());
  if (found.decision !== 'proceed') throw new Error(found.code);
  expect(hashJson({ ...found.plan, candidate: cedar })).not.toBe(found.planHash);
});

test('a dry run reports what would be done, and plans nothing', () => {
  const config = makeConfig({ policy: { mode: 'auto' } });
  expect(assess(makeAssessInput({ dryRun: true, config, request: byHand }))).toStrictEqual(
    refused('DryRun', wording('amber', 'birch', 'hub-1'), wording()),
  );
});

test('mode auto needs approval if the stack requires it for everything', () => {
  const config = makeConfig({ policy: { mode: 'auto' } });
  expect(assessRequest(makeAssessInput({ config, approvalAlways: true }))).toMatchObject({
    approvalRequired: true,
    plan: { approval: { required: true } },
  });
});

test('mode auto needs no approval', () => {
  const config = makeConfig({ policy: { mode: 'auto' } });
  expect(assessRequest(makeAssessInput({ config }))).toMatchObject({
    approvalRequired: false,
    plan: { approval: { required: false } },
  });
});

test('a holder that is no longer in the file is named by its id', () => {
  const found = assessRequest(
    makeAssessInput({
      lease: makeLease({ holder: cedar }),
      reports: { [birch]: makeReport({ node: birch }) },
    }),
  );
  expect(found.sentence).toEqual(wording(cedar, 'birch', birch, 'hub-1', 'term 2'));
  const dry = assessRequest(
    makeAssessInput({
      lease: makeLease({ holder: cedar }),
      reports: { [birch]: makeReport({ node: birch }) },
      dryRun: true,
    }),
  );
  expect(dry.sentence).toEqual(wording(cedar, 'birch', 'hub-1'));
});

test('a holder that has relinquished its term gets a new one, above all that the nodes have seen', () => {
  const gaveUp = {
    ...makeReport({ relinquished: { term: t(1), watermark: null } }),
    rest: { table: 'table-a', term: 6 },
  };
  const input = makeAssessInput({
    reports: { [amber]: gaveUp },
    request: { ...byHand, to: amber },
  });
  const planMessage = (term: number): string => wording('amber', amber, 'hub-1', term);
  expect(assessRequest(input).sentence).toEqual(planMessage(7));
  expect(
    assessRequest({ ...input, here: { problem: null, reports: [makeReport({ floor: 8 })] } })
      .sentence,
  ).toEqual(planMessage(9));
});

describe('lowering the starting watermark', () => {
  const [from, awaited] = [
    { kind: 'consensus' as const, height: 102, round: 0, step: 3 },
    { kind: 'consensus' as const, height: 101, round: 0, step: 2 },
  ];
  const falls = makeAssessInput({
    config: makeConfig({ policy: { mode: 'auto' } }),
    lease: makeLease({ watermark: from }),
    verdict: 'halted',
    waitsFor: 'validator',
    awaited,
    request: { ...byHand, lowerFloor: true },
  });
  test('needs approval under every policy, and the plan states the risk', () => {
    const found = assessRequest(falls);
    expect(found).toMatchObject({ approvalRequired: true, plan: { approval: { required: true } } });
    const risk = describeLoweringRisk({ from, to: { ...awaited, step: 1 }, head: 101 });
    expect(found.sentence).toEqual(wording('amber', amber, 'hub-1', risk));
  });
  test('does not happen in a dry run', () => {
    expect(assessRequest({ ...falls, dryRun: true })).toMatchObject({
      code: 'DryRun',
      sentence: wording('amber', 'hub-1'),
    });
  });
});

test.each([
  [900_000, 900],
  [899_999, 900],
  [60_001, 61],
  [1, 1],
  [86_400_000, 900],
])('with %i ms of the window left, approvers have %i s', (leftMs, seconds) => {
  const window = { notAfterMs: epochMs(100_000_000 + leftMs), cancelled: false };
  expect(assessRequest(makeAssessInput({ window }))).toMatchObject({ approvalSeconds: seconds });
});

test.each([
  ['eip3076', 29, byWatch, 'refused'],
  ['eip3076', 30, byWatch, 'proceed'],
  ['eip3076', 1, byHand, 'proceed'],
  ['slot', 1, byWatch, 'proceed'],
] as const)(
  'a failover of %s duties %i minutes after the enrolment: case %#',
  (kind, minutes, request, decision) => {
    const evidence = proof({ kind: 'attested', term: t(1), atMs: 100_000_000 - minutes * 60_000 });
    const input = makeAssessInput({
      lease: makeLease({ evidence }),
      duty: { kind, slotsPerEpoch: 32 },
      request,
    });
    expect(assessRequest(input).decision).toBe(decision);
  },
);

test('nothing is fenced while the holder has its own key', () => {
  const input = makeAssessInput({ request: byHand });
  const reports = { ...input.reports, [amber]: makeReport({ distress: 'OwnKey: it has one.' }) };
  expect(assessRequest({ ...input, reports })).toMatchObject({
    decision: 'refused',
    sentence: wording(),
  });
});

test.each(['HandOver', 'PlannedRestart'] as const)(
  'an alarm starts no failover during %s',
  (excuse) => {
    const round = { state: 'failing', checks: [], head: 1, lastSigned: null, nowMs: 0 } as const;
    const outage = {
      ...updateOutage(undefined, round),
      excuse,
      reports: { atMs: 100_000_000, nodes: {} },
    };
    const byAlarm = { ...byWatch, cause: { ...byWatch.cause, kind: 'alarm' as const } };
    const decisions = [byAlarm, byHand].map((request) =>
      assessRequest(makeAssessInput({ outage, request })),
    );
    expect(decisions).toMatchObject([{ code: 'CoolDown' }, { decision: 'proceed' }]);
    const stale = { ...outage, reports: { atMs: 99_900_000, nodes: {} } };
    expect(assessRequest(makeAssessInput({ outage: stale, request: byAlarm })).decision).toBe(
      'proceed',
    );
  },
);
