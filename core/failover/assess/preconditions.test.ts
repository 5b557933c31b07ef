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
import { epochMs } from '../../safety/time.ts';
import { byHand, byWatch, makeAssessInput } from '../../../test/support/assess.ts';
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
const rows = (options: Partial<AssessInput> = {}): string[] =>
  assessRequest(makeAssessInput(options)).gates.map(({ gate, node, seen, required, verdict }) =>
    [gate, node ?? '-', seen, required, verdict].join(' | '),
  );
const findRow = (gate: string, options: Partial<AssessInput> = {}): string | undefined =>
  rows(options).find((row) => row.startsWith(`${gate} |`));

test('lists every precondition of a request from Watch', () => {
  expect(rows()).toEqual([
    'window | - | 1970-01-02 03:46:40 UTC | any time (waived: no window was requested) | waived',
    'pause | - | not paused | not paused | open',
    'breaker | - | closed | closed | open',
    'table | - | every node uses this table | every node uses this table | open',
    'mode | - | approve | mode approve or auto, or a request by an operator | open',
    'claim | - | term 1 is HELD | no other failover running | open',
    'chain | - | failing | not halted, or it waits for this validator | open',
    'quiet | - | failing, term 1 is HELD | healthy and HELD (waived: no drill) | waived',
    'verdict | - | failing | failing | open',
    'circuit-breaker | - | 0 within a day | fewer than 3; fewer than 3 in a row without a signature | open',
    'cool-down | - | none within a day | 600 s between two | open',
    `reported | ${birch} | report 7 | a report | open`,
    `quarantine | ${birch} | none | none | open`,
    `distress | ${birch} | none | none | open`,
    `synced | ${birch} | true | true | open`,
    `height | ${birch} | 100 | a height | open`,
    `lag | ${birch} | 1 behind head 101 | at most 5 | open`,
    `disk | ${birch} | 5000000000 bytes free | 1000000000 bytes | open`,
    `build | ${birch} | b1 | works with b1 | open`,
    `alive | ${birch} | new reports | new reports | open`,
    `candidate | - | ${birch} | one that is ready | open`,
    'dry-run | - | off | off | open',
    'approval | - | mode approve | 1 of role/approver | asks',
  ]);
});

test('nothing else is checked for a validator that is not enrolled', () => {
  expect(rows({ lease: undefined })).toEqual(['enrolled | - | no lease | a lease | closed']);
});

describe('the request', () => {
  test.each<[string, Partial<AssessInput>, string]>([
    [
      'window',
      { window: { notAfterMs: epochMs(100_060_000), cancelled: false } },
      '1970-01-02 03:46:40 UTC | before 1970-01-02 03:47:40 UTC | open',
    ],
    [
      'window',
      { window: { notAfterMs: epochMs(99_940_000), cancelled: false } },
      '1970-01-02 03:46:40 UTC | before 1970-01-02 03:45:40 UTC | closed',
    ],
    [
      'window',
      { window: { notAfterMs: epochMs(100_060_000), cancelled: true } },
      'cancelled | before 1970-01-02 03:47:40 UTC | closed',
    ],
    [
      'pause',
      { paused: { by: robin, reason: 'Upgrade' } },
      'paused by robin: Upgrade | not paused | closed',
    ],
    ['breaker', { frozen }, 'The fleet is frozen. | closed | closed'],
    [
      'breaker',
      { frozen, request: byHand },
      'The fleet is frozen. | closed (waived: Baton only fences and releases no key) | waived',
    ],
    [
      'breaker',
      { frozen: { ...frozen, open: [] }, request: byHand },
      'The fleet is frozen. | closed | closed',
    ],
    [
      'mode',
      { config: makeConfig({ policy: { mode: 'watch' } }) },
      'watch | mode approve or auto, or a request by an operator | closed',
    ],
    [
      'claim',
      { lease: fencing(), claimRunning: true },
      'term 2 is FENCING; one runs | no other failover running | closed',
    ],
    [
      'claim',
      { lease: fencing() },
      'term 2 is FENCING; one has ended | no other failover running | open',
    ],
    ['claim', { claimRunning: true }, 'term 1 is HELD | no other failover running | open'],
    [
      'chain',
      { verdict: 'halted' },
      'halted; cause unknown | not halted, or it waits for this validator | closed',
    ],
    [
      'chain',
      { verdict: 'halted', waitsFor: 'others' },
      'halted; waits for others | not halted, or it waits for this validator | closed',
    ],
    [
      'chain',
      { verdict: 'halted', waitsFor: 'validator' },
      'halted; waits for this validator | not halted, or it waits for this validator | open',
    ],
    [
      'chain',
      { verdict: 'halted', request: byHand },
      'halted; cause unknown | not halted, or it waits for this validator (waived: an operator requested it) | waived',
    ],
    ['verdict', { verdict: 'unobservable' }, 'unobservable | failing | closed'],
    ['verdict', { verdict: 'healthy' }, 'healthy | failing | closed'],
    ['verdict', { verdict: 'suspect' }, 'suspect | failing | closed'],
    [
      'verdict',
      { verdict: 'healthy', request: byHand },
      'healthy | failing (waived: an operator requested it) | waived',
    ],
    [
      'verdict',
      { request: { ...byWatch, kind: 'switchover' } },
      'failing | failing (waived: a planned move) | waived',
    ],
    [
      'cool-down',
      { lease: fencing() },
      'none within a day | 600 s between two (waived: a failover has already begun) | waived',
    ],
    [
      'cool-down',
      { lease: fencing({ phase: 'FENCED' }) },
      'none within a day | 600 s between two (waived: a failover has already begun) | waived',
    ],
    [
      'cool-down',
      { history: [{ execution: 'x', atMs: 99_940_000 }] },
      '60 s ago | 600 s between two | closed',
    ],
    [
      'circuit-breaker',
      { lease: fencing({ phase: 'RELEASED', evidence: proof() }), request: byHand },
      '0 within a day; 1 in a row without a signature | fewer than 3; fewer than 3 in a row without a signature (waived: an operator requested it) | waived',
    ],
    [
      'cool-down',
      { history: [1, 2].map((s) => ({ execution: `x${s}`, atMs: 99_900_000 - s * 1_000 })) },
      '101 s ago | 1200 s between two | closed',
    ],
    [
      'circuit-breaker',
      { lease: fencing({ phase: 'RELEASED', evidence: proof() }) },
      '0 within a day; 1 in a row without a signature | fewer than 3; fewer than 3 in a row without a signature | open',
    ],
    [
      'circuit-breaker',
      { history: [1, 2, 3].map((atMs) => ({ execution: 'x', atMs: 90_000_000 + atMs })) },
      '3 within a day | fewer than 3; fewer than 3 in a row without a signature | closed',
    ],
    ['dry-run', { dryRun: true }, 'on | off | closed'],
    ['dry-run', { dryRun: true, silent: [birch] }, 'on | off | open'],
    [
      'approval',
      { approvalAlways: true },
      'mode approve, and the stack has ApprovalRequired=true | 1 of role/approver | asks',
    ],
    ['approval', { config: makeConfig({ policy: { mode: 'auto' } }) }, 'mode auto | nobody | open'],
    [
      'approval',
      {
        config: makeConfig({ policy: { approvers: ['role/a', 'user/b'], quorum: 2 } }),
      },
      'mode approve | 2 of role/a, user/b | asks',
    ],
  ])('%s of %o', (gate, options, expected) => {
    expect(findRow(gate, options)).toBe(`${gate} | - | ${expected}`);
  });
});

describe('a standby', () => {
  const birchIs = (options: Parameters<typeof makeReport>[0]): Partial<AssessInput> => ({
    reports: { [amber]: makeReport(), [birch]: makeReport({ node: birch, ...options }) },
  });
  test.each<[string, Partial<AssessInput>, string]>([
    ['reported', { reports: {} }, 'no report | a report | closed'],
    ['quarantine', { quarantined: [birch] }, 'fenced, and not readmitted | none | closed'],
    ['distress', birchIs({ distress: 'DiskFull' }), 'DiskFull | none | closed'],
    ['synced', birchIs({ synced: false }), 'false | true | closed'],
    ['height', birchIs({ height: null }), 'null | a height | closed'],
    ['lag', birchIs({ height: null }), '? behind head 101 | at most 5 | open'],
    ['lag', birchIs({ height: 95 }), '6 behind head 101 | at most 5 | closed'],
    ['lag', { head: null }, '0 behind head ? | at most 5 | open'],
    ['disk', birchIs({ diskFreeBytes: 5 }), '5 bytes free | 1000000000 bytes | closed'],
    ['disk', birchIs({ diskFreeBytes: null }), '? bytes free | 1000000000 bytes | open'],
    [
      'build',
      birchIs({ build: 'b2 (protocols 2-3)' }),
      'b2 (protocols 2-3) | works with b1 | closed',
    ],
    [
      'build',
      { reports: { [birch]: makeReport({ node: birch, build: 'b2 (protocols 2-3)' }) } },
      'b2 (protocols 2-3) | any | open',
    ],
    [
      'build',
      { ...birchIs({ build: 'b2 (protocols 2-3)' }), request: { ...byHand, kind: 'switchover' } },
      'b2 (protocols 2-3) | any | open',
    ],
    [
      'build',
      { ...birchIs({ build: 'b2 (protocols 2-3)' }), request: byHand },
      'b2 (protocols 2-3) | works with b1 | closed',
    ],
    [
      'build',
      { ...birchIs({ build: 'b2 (protocols 2-3)' }), request: { ...byWatch, kind: 'switchover' } },
      'b2 (protocols 2-3) | works with b1 | closed',
    ],
    ['alive', { silent: [birch] }, 'no new reports | new reports | closed'],
  ])('%s of %o', (gate, options, expected) => {
    expect(findRow(gate, options)).toBe(`${gate} | ${birch} | ${expected}`);
  });
  test.each<[string, Partial<AssessInput>, string]>([
    ['not ready', { silent: [birch] }, 'none is ready | one that is ready | closed'],
    ['the holder', { request: { ...byHand, to: amber } }, `${amber} | not the holder | closed`],
    [
      'an unknown node',
      { request: { ...byHand, to: cedar } },
      `${cedar} | a node of the validator | closed`,
    ],
    [
      'missing',
      {
        config: makeConfig(withOneNode),
      },
      'no standby | a standby | closed',
    ],
  ])('that is %s', (_, options, expected) => {
    expect(findRow('candidate', options)).toBe(`candidate | - | ${expected}`);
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
      expect(findRow('distress', input)).toBe(`distress | ${amber} | none | none | open`);
      expect(findRow('candidate', input)).toBe(
        `candidate | - | ${amber} | one that is ready | open`,
      );
    },
  );
  test('is not ready while anything else is wrong with it', () => {
    const input = { ...gaveUp('DiskFull: RecordLost:'), request: { ...byHand, to: amber } };
    expect(findRow('distress', input)).toBe(
      `distress | ${amber} | DiskFull: RecordLost: | none | closed`,
    );
  });
  test('is chosen automatically only if there is no standby', () => {
    expect(findRow('candidate', { ...gaveUp(null), config: alone })).toBe(
      `candidate | - | ${amber} | one that is ready | open`,
    );
    expect(findRow('candidate', gaveUp(null))).toBe(
      `candidate | - | ${birch} | one that is ready | open`,
    );
  });
  test('is the only exception: a lost record keeps a standby from taking over', () => {
    expect(findRow('distress', gaveUp(distress))).toBe(
      `distress | ${birch} | ${distress} | none | closed`,
    );
  });
  test('must have relinquished the current term', () => {
    const input = {
      ...gaveUp(null),
      lease: makeLease({ term: t(2) }),
      request: { ...byHand, to: amber },
    };
    expect(findRow('candidate', input)).toBe(`candidate | - | ${amber} | not the holder | closed`);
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
  const required = 'below the duty that the chain waits for';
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
        required,
        verdict: 'open',
      });
    },
  );
  test.each<[string, Partial<AssessInput>, string]>([
    [
      'Watch requests it',
      { request: { ...byWatch, lowerFloor: true } },
      'only an operator may request this',
    ],
    [
      'another is to take over',
      { lease: fencing({ watermark: at(102, 3) }) },
      'term 2 is FENCING; fail over first',
    ],
    [
      'it is unknown whose duty the chain waits for',
      { waitsFor: null },
      'the vantages do not show a halted chain that waits for this validator',
    ],
    [
      'the duty is unknown',
      { awaited: null },
      'the vantages do not agree on a duty that the chain waits for',
    ],
  ])('is refused when %s', (_, options, reason) => {
    const found = assessRequest(falls(options));
    expect(found).toMatchObject({
      decision: 'refused',
      code: 'FloorStays',
      sentence: `The starting watermark of hub-1 stays: ${reason}.`,
      next: 'baton status hub-1',
    });
    expect(found.gates).toContainEqual({
      gate: 'floor',
      node: null,
      seen: reason,
      required,
      verdict: 'closed',
    });
  });
  test("is refused for an earlier holder's vote, and the message says how to fail back", () => {
    const earlierVotes = [{ node: birch, watermark: at(101, 3) }];
    expect(assessRequest(falls({ earlierVotes }))).toMatchObject({
      code: 'FloorStays',
      sentence: expect.stringContaining('again. Fail back to birch') as string,
      next: 'baton failover hub-1 --to birch',
    });
  });
});

test("the preconditions fit the state machine's payload, however long their text", () => {
  const long: AssessInput = makeAssessInput({
    paused: { by: robin, reason: 'x'.repeat(1_000) },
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
      sentence:
        'No standby is ready: birch: it was fenced and has not been readmitted (baton readmit).',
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
    [
      'verdict',
      'Recovered',
      { awaitsDuty: true },
      'The holder reports that it signs again, and no duty has been missed since. Baton moves it only if it misses the next one.',
      'baton status hub-1',
    ],
    [
      'verdict',
      'Unobservable',
      { verdict: 'unobservable' },
      'Too few vantages show whether the validator signs, so Baton assumes that it does.',
      'baton status hub-1',
    ],
    [
      'cool-down',
      'CoolDown',
      { ...ethereum, lease: makeLease(provenAgo(1_799_000)) },
      'It was enrolled 1799 s ago. A first attestation can take 30 minutes, and Baton does not move the validator before then.',
      'baton status hub-1',
    ],
    [
      'circuit-breaker',
      'CircuitBreaker',
      { ...unsigned, ...settledAt(999) },
      '3 failovers in a row did not restore signing, so Baton starts no more by itself. An operator must find the cause first.',
      'baton failover hub-1',
    ],
    [
      'chain',
      'ChainHalted',
      networkHalt,
      'The whole network has stopped, as for an upgrade or a restart, and nothing shows that a failover would end the halt.',
      'If it would: baton failover hub-1',
    ],
    [
      'claim',
      'NeedsOperator',
      { lease: retired },
      'An operator is ending the lease of hub-1, or has ended it.',
      'baton status hub-1',
    ],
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
    ['cool-down', 'the same failover continues', { lease: releasedAgo(120_000) }],
  ])('%s is waived because %s (%#)', (gate, reason, options) => {
    expect(check(gate, options)?.precondition.required).toContain(`(waived: ${reason})`);
    expect(check(gate, options)?.refusal).toBeNull();
  });
});
