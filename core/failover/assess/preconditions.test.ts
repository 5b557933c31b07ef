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
  run,
  t,
  withCedar,
  withOneNode,
} from '../../../test/support/core.ts';
import { makeOutage } from '../../../test/support/console.ts';
import { noteReports } from '../../guard/report-age.ts';
import { epochMs } from '../../safety/time.ts';
import { byHand, byWatch, makeAssessInput, noApprovers } from '../../../test/support/assess.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { assessRequest } from './assess.ts';
import type { AssessInput } from './assess-input.ts';
import { precondition, type Precondition } from './check-result.ts';
import { checkRequest } from './preconditions.ts';

/** Every precondition, as `baton explain` shows it. */

const frozen = {
  open: [
    {
      number: 1,
      kind: 'two-signers' as const,
      validator: makeConfig().id,
      what: 'Both say so.',
      by: 'survey',
      atMs: 0,
    },
  ],
  last: 1,
  sentence: 'The fleet is frozen.',
};
const rows = (options: Partial<AssessInput> = {}) =>
  assessRequest(makeAssessInput(options)).gates.map(({ seen, required, ...rest }) => ({
    ...rest,
    text: `${seen} | ${required}`,
  }));
const findRow = (name: string, options: Partial<AssessInput> = {}) =>
  rows(options).find(({ gate }) => gate === name);
const row = (gate: string, node: string | null, verdict: string, ...data: string[]) => ({
  gate,
  node,
  verdict,
  text: wording(...data),
});

test('lists every precondition of a request from Watch', () => {
  expect(rows()).toEqual([
    row('window', null, 'waived'),
    row('pause', null, 'open'),
    row('breaker', null, 'open'),
    row('table', null, 'open'),
    row('mode', null, 'open'),
    row('claim', null, 'open'),
    row('chain', null, 'open'),
    row('quiet', null, 'waived'),
    row('verdict', null, 'open'),
    row('circuit-breaker', null, 'open'),
    row('cool-down', null, 'open', '600 s'),
    row('reported', birch, 'open'),
    row('quarantine', birch, 'open'),
    row('distress', birch, 'open'),
    row('synced', birch, 'open'),
    row('height', birch, 'open'),
    row('lag', birch, 'open'),
    row('disk', birch, 'open'),
    row('build', birch, 'open'),
    row('alive', birch, 'open'),
    row('candidate', null, 'open', birch),
    row('dry-run', null, 'open'),
    row('approval', null, 'asks', 'role/approver'),
  ]);
});

test('nothing else is checked for a validator that is not enrolled', () => {
  expect(rows({ lease: undefined })).toEqual([row('enrolled', null, 'closed')]);
});

describe('the request', () => {
  test.each<[string, Partial<AssessInput>, string, ...string[]]>([
    ['window', { window: { notAfterMs: epochMs(100_060_000), cancelled: false } }, 'open'],
    ['window', { window: { notAfterMs: epochMs(99_940_000), cancelled: false } }, 'closed'],
    ['window', { window: { notAfterMs: epochMs(100_060_000), cancelled: true } }, 'closed'],
    ['pause', { paused: { by: robin, reason: 'Upgrade', atMs: 0 } }, 'closed', 'robin'],
    ['breaker', { frozen }, 'closed'],
    ['breaker', { frozen, request: byHand }, 'waived'],
    ['breaker', { frozen: { ...frozen, open: [] }, request: byHand }, 'closed'],
    ['mode', { config: makeConfig({ policy: { mode: 'watch' } }) }, 'closed'],
    ['claim', { lease: fencing(), claimRunning: true }, 'closed'],
    ['claim', { lease: fencing() }, 'open'],
    ['claim', { claimRunning: true }, 'open'],
    ['chain', { verdict: 'halted' }, 'closed'],
    ['chain', { verdict: 'halted', waitsFor: 'others' }, 'closed'],
    ['chain', { verdict: 'halted', waitsFor: 'validator' }, 'open'],
    ['chain', { verdict: 'halted', request: byHand }, 'waived'],
    ['verdict', { verdict: 'unobservable' }, 'closed'],
    ['verdict', { verdict: 'healthy' }, 'closed'],
    ['verdict', { verdict: 'suspect' }, 'closed'],
    ['verdict', { verdict: 'healthy', request: byHand }, 'waived'],
    ['verdict', { request: { ...byWatch, kind: 'switchover' } }, 'waived'],
    ['cool-down', { lease: fencing() }, 'waived', '600 s'],
    ['cool-down', { lease: fencing({ phase: 'FENCED' }) }, 'waived', '600 s'],
    ['cool-down', { history: [{ execution: 'x', atMs: 99_940_000 }] }, 'asks', '60 s', '600 s'],
    [
      'circuit-breaker',
      { lease: fencing({ phase: 'RELEASED', evidence: proof() }), request: byHand },
      'waived',
    ],
    [
      'cool-down',
      { history: [1, 2].map((s) => ({ execution: `x${s}`, atMs: 99_900_000 - s * 1_000 })) },
      'asks',
      '101 s',
      '1200 s',
    ],
    ['circuit-breaker', { lease: fencing({ phase: 'RELEASED', evidence: proof() }) }, 'open'],
    [
      'circuit-breaker',
      { history: [1, 2, 3].map((atMs) => ({ execution: 'x', atMs: 90_000_000 + atMs })) },
      'asks',
    ],
    ['dry-run', { dryRun: true }, 'closed'],
    ['dry-run', { dryRun: true, silent: [birch] }, 'open'],
    ['approval', { approvalAlways: true }, 'asks', 'ApprovalRequired', 'role/approver'],
    ['approval', { config: makeConfig({ policy: { mode: 'auto' } }) }, 'open'],
    [
      'approval',
      {
        config: makeConfig({ policy: { approvers: ['role/a', 'user/b'], quorum: 2 } }),
      },
      'asks',
      'role/a, user/b',
    ],
  ])('%s (case %#)', (gate, options, verdict, ...data) => {
    expect(findRow(gate, options)).toEqual(row(gate, null, verdict, ...data));
  });
});

describe('a standby', () => {
  const birchIs = (options: Parameters<typeof makeReport>[0]): Partial<AssessInput> => ({
    reports: { [amber]: makeReport(), [birch]: makeReport({ node: birch, ...options }) },
  });
  test.each<[string, Partial<AssessInput>, string, ...string[]]>([
    ['reported', { reports: {} }, 'closed'],
    ['quarantine', { quarantined: [birch] }, 'closed'],
    ['distress', birchIs({ distress: 'DiskFull' }), 'closed', 'DiskFull'],
    ['synced', birchIs({ synced: false }), 'closed'],
    ['height', birchIs({ height: null }), 'closed'],
    ['lag', birchIs({ height: null }), 'open'],
    ['lag', birchIs({ height: 95 }), 'closed'],
    ['lag', { head: null }, 'open'],
    ['disk', birchIs({ diskFreeBytes: 5 }), 'closed'],
    ['disk', birchIs({ diskFreeBytes: null }), 'open'],
    ['build', birchIs({ build: 'b2 (protocols 2-3)' }), 'closed'],
    [
      'build',
      { reports: { [birch]: makeReport({ node: birch, build: 'b2 (protocols 2-3)' }) } },
      'open',
    ],
    [
      'build',
      { ...birchIs({ build: 'b2 (protocols 2-3)' }), request: { ...byHand, kind: 'switchover' } },
      'open',
    ],
    ['build', { ...birchIs({ build: 'b2 (protocols 2-3)' }), request: byHand }, 'closed'],
    [
      'build',
      { ...birchIs({ build: 'b2 (protocols 2-3)' }), request: { ...byWatch, kind: 'switchover' } },
      'closed',
    ],
    ['alive', { silent: [birch] }, 'closed'],
  ])('%s (case %#)', (gate, options, verdict, ...data) => {
    expect(findRow(gate, options)).toEqual(row(gate, birch, verdict, ...data));
  });
  test.each<[string, Partial<AssessInput>, string, ...string[]]>([
    ['not ready', { silent: [birch] }, 'closed'],
    ['the holder', { request: { ...byHand, to: amber } }, 'closed', amber],
    ['an unknown node', { request: { ...byHand, to: cedar } }, 'closed', cedar],
    [
      'missing',
      {
        config: makeConfig(withOneNode),
      },
      'closed',
    ],
  ])('that is %s', (_, options, verdict, ...data) => {
    expect(findRow('candidate', options)).toEqual(row('candidate', null, verdict, ...data));
  });
  test('that was not requested is not checked', () => {
    const three = makeConfig(withCedar);
    const about = (options: Partial<AssessInput>): (string | null)[] => [
      ...new Set(
        assessRequest(makeAssessInput({ config: three, ...options })).gates.map(({ node }) => node),
      ),
    ];
    expect(about({})).toEqual([null, birch, cedar]);
    expect(about({ request: { ...byHand, to: birch } })).toEqual([null, birch]);
  });
});

describe('a holder that has relinquished its term', () => {
  const distress = 'RecordLost: its last duty is not known.';
  const gaveUp = (distress: string | null, term = 1): Partial<AssessInput> => ({
    reports: {
      [amber]: makeReport({ relinquished: { term: t(term), watermark: null }, distress }),
      [birch]: makeReport({ node: birch, distress }),
    },
  });
  const alone = makeConfig(withOneNode);
  test.each([distress, null])(
    'can get a new term, whether or not it reports a lost record (%j)',
    (distress) => {
      const input = { ...gaveUp(distress), request: { ...byHand, to: amber } };
      expect(findRow('distress', input)).toEqual(row('distress', amber, 'open'));
      expect(findRow('candidate', input)).toEqual(row('candidate', null, 'open', amber));
    },
  );
  test('is not ready while anything else is wrong with it', () => {
    const input = { ...gaveUp('DiskFull: RecordLost:'), request: { ...byHand, to: amber } };
    expect(findRow('distress', input)).toEqual(row('distress', amber, 'closed', 'DiskFull'));
  });
  test('is chosen automatically only if there is no standby', () => {
    expect(findRow('candidate', { ...gaveUp(null), config: alone })).toEqual(
      row('candidate', null, 'open', amber),
    );
    expect(findRow('candidate', gaveUp(null))).toEqual(row('candidate', null, 'open', birch));
  });
  test('is the only exception: a lost record keeps a standby from taking over', () => {
    expect(findRow('distress', gaveUp(distress))).toEqual(
      row('distress', birch, 'closed', distress),
    );
  });
  test('must have relinquished the current term', () => {
    const input = {
      ...gaveUp(null),
      lease: makeLease({ term: t(2) }),
      request: { ...byHand, to: amber },
    };
    expect(findRow('candidate', input)).toEqual(row('candidate', null, 'closed', amber));
  });
});

describe('lowering the starting watermark', () => {
  const at = (height: number, step: number) => ({
    kind: 'consensus' as const,
    height,
    round: 0,
    step,
  });
  const falls = (options: Partial<AssessInput> = {}): AssessInput =>
    makeAssessInput({
      lease: makeLease({ watermark: at(102, 3) }),
      verdict: 'halted',
      waitsFor: 'validator',
      awaited: at(101, 2),
      request: { ...byHand, lowerFloor: true },
      ...options,
    });
  test.each(['HELD', 'RELEASED'] as const)(
    'keeps the same holder, in a term that is %s',
    (phase) => {
      const found = assessRequest(falls({ lease: makeLease({ phase, watermark: at(102, 3) }) }));
      expect(found).toMatchObject({
        decision: 'proceed',
        plan: {
          holder: amber,
          candidate: amber,
          lower: { from: at(102, 3), to: at(101, 1), head: 101 },
        },
        approvalRequired: true,
      });
      expect(found.gates).toContainEqual({
        gate: 'floor',
        node: null,
        seen: 'height 102, round 0, step 3',
        required: wording(),
        verdict: 'open',
      });
    },
  );
  test.each<[string, Partial<AssessInput>, string]>([
    ['Watch requests it', { request: { ...byWatch, lowerFloor: true } }, wording()],
    [
      'another is to take over',
      { lease: fencing({ watermark: at(102, 3) }) },
      wording('term 2', 'FENCING'),
    ],
    ['it is unknown whose duty the chain waits for', { waitsFor: null }, wording()],
    ['the duty is unknown', { awaited: null }, wording()],
  ])('is refused when %s', (_, options, reason) => {
    const found = assessRequest(falls(options));
    expect(found).toMatchObject({
      decision: 'refused',
      code: 'FloorStays',
      sentence: wording('hub-1', reason),
      next: 'baton status hub-1',
    });
    expect(found.gates).toContainEqual({
      gate: 'floor',
      node: null,
      seen: reason,
      required: wording(),
      verdict: 'closed',
    });
  });
  test("is refused for an earlier holder's vote, and the message says how to fail back", () => {
    const earlierVotes = [{ node: birch, watermark: at(101, 3) }];
    expect(assessRequest(falls({ earlierVotes }))).toMatchObject({
      code: 'FloorStays',
      sentence: wording('birch'),
      next: 'baton failover hub-1 --to birch',
    });
  });
});

test("the preconditions fit the state machine's payload, however long their text", () => {
  const long: AssessInput = makeAssessInput({
    paused: { by: robin, reason: 'x'.repeat(1_000), atMs: 0 },
    reports: { [birch]: makeReport({ node: birch, distress: 'y'.repeat(500) }) },
    config: makeConfig({
      policy: {
        approvers: Array.from({ length: 50 }, (_, index) => `role/${'z'.repeat(100)}${index}`),
      },
    }),
  });
  const { gates } = assessRequest(long);
  const shown = gates.map((gate): Precondition => precondition.parse(gate));
  expect(shown).toHaveLength(23);
  expect(Math.max(...shown.flatMap(({ seen, required }) => [seen.length, required.length]))).toBe(
    300,
  );
});

test.each<[string, Partial<AssessInput>, Record<string, string>]>([
  [
    'the fleet is frozen, and this validator is not the suspected one',
    { frozen: { ...frozen, open: [] }, request: byHand },
    { code: 'FleetFrozen', sentence: 'The fleet is frozen.', next: 'baton breaker' },
  ],
  [
    'a node is not known to use this table',
    {
      here: {
        problem: { sentence: 'It rests on another.', next: 'baton adopt-table validators.yaml' },
        reports: [],
      },
    },
    {
      code: 'TableReplaced',
      sentence: 'It rests on another.',
      next: 'baton adopt-table validators.yaml',
    },
  ],
  [
    'the only standby was fenced',
    { quarantined: [birch] },
    {
      code: 'CandidateNotReady',
      sentence: wording('birch'),
    },
  ],
])('is refused when %s', (_, options, expected) => {
  expect(assessRequest(makeAssessInput(options))).toMatchObject({
    decision: 'refused',
    ...expected,
  });
});

describe('single preconditions of a request', () => {
  const nowMs = 100_000_000;
  const check = (gate: string, options: Partial<AssessInput>) =>
    checkRequest(makeAssessInput(options), options.lease ?? makeLease()).find(
      ({ precondition }) => precondition.gate === gate,
    );
  const onward = { first: amber, tried: [birch] };
  const ethereum = { duty: { kind: 'eip3076', slotsPerEpoch: 32 } } as const;
  const provenAgo = (agoMs: number) => ({ evidence: proof({ atMs: nowMs - agoMs }) });
  // Its watermark covers the slots up to 127.
  const justEnrolled = {
    ...ethereum,
    lease: makeLease({
      ...provenAgo(60_000),
      watermark: { kind: 'eip3076', slot: 100, source: 2, target: 3 },
    }),
  };
  const releasedAgo = (agoMs: number) => fencing({ phase: 'RELEASED', ...provenAgo(agoMs) });
  const retired = fencing({ claim: run('retired') });
  const watching = { config: makeConfig({ policy: { mode: 'watch' } }) };
  const networkHalt = { verdict: 'halted', waitsFor: 'network' } as const;
  /** Three moves that released the key days ago, and saw no signature. */
  const unsigned = {
    attempts: [1_000, 2_000, 3_000].map((atMs) => ({
      execution: run('later'),
      startedMs: atMs,
      askedBy: 'watch',
      reason: 'Failing.',
      move: {
        basis: 'b',
        to: birch,
        lowersFloor: false,
        unsettled: { execution: `x${atMs}`, atMs },
      },
    })),
  };
  const settledAt = (...times: number[]) => ({
    history: times.map((atMs) => ({ execution: 'settled', atMs })),
  });

  test.each<[string, string, Partial<AssessInput>, string, string]>([
    ['verdict', 'Recovered', { awaitsDuty: true }, wording(), 'baton status hub-1'],
    ['verdict', 'Unobservable', { verdict: 'unobservable' }, wording(), 'baton status hub-1'],
    [
      'cool-down',
      'CoolDown',
      { ...ethereum, lease: makeLease(provenAgo(1_799_000)) },
      wording('1799 s', '30'),
      'baton status hub-1',
    ],
    [
      'cool-down',
      'CoolDown',
      { ...justEnrolled, outage: makeOutage({ lastSigned: 127 }) },
      wording('60 s', '30'),
      'baton status hub-1',
    ],
    [
      'circuit-breaker',
      'CircuitBreaker',
      { ...noApprovers, ...unsigned, ...settledAt(999) },
      wording(),
      'baton failover hub-1',
    ],
    ['chain', 'ChainHalted', networkHalt, wording(), wording('baton failover hub-1')],
    ['claim', 'NeedsOperator', { lease: retired }, wording('hub-1'), 'baton status hub-1'],
  ])('%s refuses with %s', (gate, code, options, sentence, next) => {
    expect(check(gate, options)?.refusal).toEqual({ code, sentence, next });
  });
  test.each<[string, string, Partial<AssessInput>]>([
    [
      'verdict',
      'Verify has already waited for a duty',
      { awaitsDuty: true, request: { ...byWatch, onward } },
    ],
    [
      'cool-down',
      'a first attestation has had its time',
      { ...ethereum, lease: makeLease(provenAgo(1_800_000)) },
    ],
    [
      'cool-down',
      'the first holder has attested',
      { ...justEnrolled, outage: makeOutage({ lastSigned: 128 }) },
    ],
    [
      'cool-down',
      "the first holder's client is dead",
      {
        ...justEnrolled,
        reports: {
          [amber]: makeReport({ distress: 'ValidatorDown: it has ended.', downKind: 'dead' }),
        },
      },
    ],
    [
      'cool-down',
      "the first holder's guard is silent",
      {
        ...justEnrolled,
        outage: makeOutage({
          reports: noteReports(undefined, { [amber]: makeReport() }, nowMs - 30_000),
        }),
      },
    ],
    ['cool-down', 'the time of enrolment is unknown', ethereum],
    [
      'cool-down',
      'the first term is over',
      { ...ethereum, lease: makeLease({ term: t(2), ...provenAgo(0) }) },
    ],
    [
      'cool-down',
      'a validator of another chain was just enrolled',
      { duty: { kind: 'consensus' }, lease: makeLease(provenAgo(0)) },
    ],
    [
      'circuit-breaker',
      'a failover has settled since the first unsigned one',
      { ...unsigned, ...settledAt(1, 1_000) },
    ],
    [
      'claim',
      'an operator moves a validator whose lease was being ended',
      { lease: retired, request: byHand },
    ],
    ['mode', 'the mode is not watch', { lease: fencing() }],
  ])('%s passes if %s', (gate, _, options) => {
    expect(check(gate, options)).toMatchObject({
      precondition: { verdict: 'open' },
      refusal: null,
    });
  });
  test.each<[string, string, Partial<AssessInput>]>([
    ['chain', 'an operator requested it', { ...networkHalt, request: byHand }],
    ['chain', 'a failover has already begun', { ...networkHalt, lease: fencing() }],
    ['mode', 'a failover has already begun', { ...watching, lease: fencing() }],
    [
      'mode',
      'a failover has already begun',
      { ...watching, lease: releasedAgo(0), verdict: 'healthy' },
    ],
    ['verdict', 'the key does not move', { lease: releasedAgo(0), verdict: 'healthy' }],
    [
      'cool-down',
      'the same failover continues',
      { lease: releasedAgo(0), request: { ...byWatch, onward } },
    ],
  ])('%s is waived because %s (%#)', (gate, _, options) => {
    expect(check(gate, options)?.precondition).toMatchObject({
      verdict: 'waived',
      required: wording(),
    });
    expect(check(gate, options)?.refusal).toBeNull();
  });
});
