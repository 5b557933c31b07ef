import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
  t,
} from '../../../test/support/core.ts';
import type { Attempt } from '../attempts.ts';
import { isNodeReady, listCurrentAttempts, planRetry, type RetryFacts } from './retry.ts';

const beganMs = 100_000_000;
const endMs = beganMs + 5_000;
const longAgoMs = beganMs - 60_000;
const move = { basis: 'b', to: birch, lowersFloor: false };
const released = fencing({ phase: 'RELEASED' });

const makeFacts = (change: Partial<RetryFacts>): RetryFacts => ({
  config: makeConfig(),
  lease: makeLease(),
  attempts: [],
  history: [],
  outage: { beganMs },
  reports: { [amber]: makeReport(), [birch]: makeReport({ node: birch }) },
  silent: [],
  quarantined: [],
  drains: {},
  loads: {},
  obstacle: null,
  head: 100,
  ...change,
});
const begun = (execution: string, startedMs: number): Attempt => ({
  execution: run(execution),
  startedMs,
  askedBy: 'watch',
  reason: 'Failing.',
});
/** The codes that Assess refuses with are written as `Refused:Code`. */
const ended = (
  execution: string,
  ending: string,
  atMs = endMs,
  change: Partial<Attempt> = {},
): Attempt => {
  const [name = '', code = null] = ending.split(':');
  const end = { name, code, atMs, what: '', next: '', answeredBy: [], downMs: null };
  return { ...begun(execution, atMs - 1_000), end, ...change };
};
const failed = (execution: string, atMs = endMs, change: Partial<Attempt> = {}): Attempt =>
  ended(execution, 'FenceFailed', atMs, change);
const since = (first: string) => ({ outage: { beganMs, first: run(first) } });
const settledAgo = (...agesMs: number[]) => ({
  history: agesMs.map((ageMs) => ({ execution: `settled-${ageMs}`, atMs: endMs - ageMs })),
});

describe('the current attempts', () => {
  const byOperator = { askedBy: robin };
  const old = (execution: string, change: Partial<Attempt> = {}): Attempt =>
    failed(execution, longAgoMs, change);
  test.each<[string, Attempt[], Partial<RetryFacts>, string[]]>([
    ['ended during the outage', [failed('a', beganMs), failed('b', beganMs - 1)], {}, ['a']],
    ['began during the outage', [begun('a', beganMs), begun('b', beganMs - 1)], {}, ['a']],
    [
      'could still be approved during the outage',
      [{ ...begun('a', longAgoMs), move: { ...move, answerByMs: beganMs } }],
      {},
      ['a'],
    ],
    [
      'were denied just before this watcher noticed the outage',
      [ended('a', 'Denied', beganMs - 10_000), ended('b', 'Denied', beganMs - 10_001)],
      {},
      ['a'],
    ],
    [
      "exclude an operator's request that was denied just before it",
      [ended('a', 'Denied', beganMs - 1, { ...byOperator, move })],
      {},
      [],
    ],
    ['are none while the validator signs', [ended('a', 'Denied')], { outage: null }, []],
    [
      "include an operator's move, but not a refused request",
      [failed('a', endMs, byOperator), failed('b', endMs, { ...byOperator, move })],
      {},
      ['b'],
    ],
    [
      'reach back to the first execution of the outage',
      [old('a'), old('b'), old('c', { move })],
      since('b'),
      ['a', 'b'],
    ],
    [
      'include a first execution that has not ended',
      [begun('a', longAgoMs), old('b')],
      since('a'),
      ['a'],
    ],
    [
      'reach back to the request that the first execution joined',
      [
        old('a', { move }),
        ended('b', 'Joined', longAgoMs),
        old('c'),
        ended('d', 'Replaced', longAgoMs, { move }),
        old('e', { move }),
        old('f', { move }),
      ],
      since('b'),
      ['a', 'b', 'c', 'd', 'e'],
    ],
    [
      'reach back to the owner of an unfinished term',
      [old('a'), old('one', byOperator), old('c')],
      { lease: fencing(), outage: null },
      ['a', 'one'],
    ],
    [
      'came after the owner of a settled term',
      [failed('a'), failed('one'), failed('c')],
      { lease: makeLease({ claim: run('one') }) },
      ['a'],
    ],
    [
      'are none if the newest one settled the term',
      [failed('one')],
      { lease: makeLease({ claim: run('one') }) },
      [],
    ],
    [
      'began after the last settled failover',
      [begun('a', endMs), begun('b', endMs - 1)],
      settledAgo(9_000, 0),
      ['a'],
    ],
  ])('%s', (_, attempts, change, expected) => {
    const current = listCurrentAttempts(makeFacts({ attempts, ...change }));
    expect(current.map(({ execution }) => execution)).toEqual(expected);
  });
});

test('the first execution of an outage does not wait', () => {
  expect(planRetry(makeFacts({ attempts: [failed('a', longAgoMs)] }))).toEqual({ state: 'first' });
});

describe('a denial or a dry run', () => {
  const denied = ended('one', 'Denied', endMs, { move });
  test.each<[string, Attempt[], Partial<RetryFacts>, string]>([
    ['an approver denied the move', [denied], {}, 'denied'],
    ['an approver denied its list', [ended('one', 'Refused:Denied')], {}, 'denied'],
    ['the stack only rehearses', [ended('one', 'Refused:DryRun')], {}, 'dry-run'],
    ['a later try was refused', [ended('a', 'Refused:Paused'), denied], {}, 'denied'],
    [
      'a later request was replaced',
      [ended('a', 'Replaced', endMs, { move }), denied],
      {},
      'denied',
    ],
    [
      'it was the first execution, whatever its clock showed',
      [ended('one', 'Denied', longAgoMs)],
      since('one'),
      'denied',
    ],
    [
      'a new holder fails, and the dry run came after that',
      [ended('one', 'Refused:DryRun', beganMs)],
      { lease: released },
      'dry-run',
    ],
    [
      'a new holder fails, and the denial came just before this watcher noticed',
      [ended('one', 'Denied', beganMs - 1)],
      { lease: released },
      'denied',
    ],
  ])('ends the retries if %s', (_, attempts, change, state) => {
    expect(planRetry(makeFacts({ attempts, ...change }))).toEqual({
      state,
      after: attempts.at(-1),
    });
  });
  test.each<[string, Attempt[], Partial<RetryFacts>]>([
    ['a later move was planned', [failed('a', endMs, { move }), denied], {}],
    ['the move is unfinished', [denied], { lease: fencing() }],
    ['the new holder signs', [denied], { lease: released, outage: null }],
    [
      'it is older than the outage of a new holder',
      [ended('one', 'Refused:DryRun', beganMs - 1)],
      { lease: released },
    ],
    ['a later move was stopped', [{ ...begun('a', endMs), move }, denied], { lease: released }],
  ])('does not end the retries if %s', (_, attempts, change) => {
    expect(planRetry(makeFacts({ attempts, ...change }))).toMatchObject({
      state: 'retry',
      after: attempts[0],
    });
  });
});

describe('the delay', () => {
  const delayAfter = (
    ending: string,
    change: Partial<RetryFacts> = {},
    folded = 0,
  ): number | null => {
    const plan = planRetry(
      makeFacts({ attempts: [ended('one', ending, endMs, { folded })], ...change }),
    );
    return plan.state === 'retry' ? plan.atMs - endMs : null;
  };
  const gaveUp = (term: number) => ({
    reports: { [amber]: makeReport({ relinquished: { term: t(term), watermark: null } }) },
  });
  const watching = { config: makeConfig({ policy: { mode: 'watch' } }) };

  test.each([
    ['FenceFailed', 2_000, 120_000],
    ['Withdrawn', 30_000, 120_000],
    ['Refused:NoCandidate', 60_000, 600_000],
    ['Expired', 60_000, 1_800_000],
  ])('after %s doubles from %i to %i ms', (ending, firstMs, maxMs) => {
    expect([0, 1, 20].map((folded) => delayAfter(ending, {}, folded))).toEqual([
      firstMs,
      2 * firstMs,
      maxMs,
    ]);
  });
  test('counts only the tries that ended alike, from the latest end', () => {
    const after = failed('b', endMs - 1_000);
    const attempts = [
      ended('a', 'Joined'),
      after,
      ended('c', 'Expired', beganMs),
      failed('d', beganMs, { folded: 1 }),
    ];
    expect(planRetry(makeFacts({ attempts }))).toEqual({
      state: 'retry',
      atMs: endMs + 8_000,
      after,
    });
  });
  test.each([
    ['yielded', ended('a', 'Joined')],
    ['recorded no end', begun('a', endMs)],
  ])('is short after an execution that %s', (_, after) => {
    expect(planRetry(makeFacts({ attempts: [after] }))).toEqual({
      state: 'retry',
      atMs: endMs + 2_000,
      after,
    });
  });
  test.each<[string, string, Partial<RetryFacts>, number]>([
    ['Withdrawn', 'the holder is still silent', { silent: [amber] }, 2_000],
    ['Withdrawn', 'the term is unfinished', { lease: fencing() }, 2_000],
    ['Refused:CandidateNotReady', 'no standby is ready', { silent: [birch] }, 2_000],
    ['Refused:CandidateNotReady', 'a standby is ready', {}, 125],
    ['Refused:Paused', 'the pause is over', {}, 125],
    ['Refused:FleetFrozen', 'the freeze is over', {}, 125],
    ['Refused:Watching', 'the mode is still watch', watching, 60_000],
    ['Refused:Watching', 'the mode has changed', {}, 3_750],
    ['NotSigning', 'the new holder does not sign', { lease: released }, 2_000],
    ['NotSigning', 'the new holder signs after all', { lease: released, outage: null }, 125],
    ['Refused:DryRun', 'the new holder signs', { lease: released, outage: null }, 60_000],
    ['FenceFailed', 'the holder has given up its term', { lease: fencing(), ...gaveUp(2) }, 125],
    ['FenceFailed', 'it has given up an earlier term', { lease: fencing(), ...gaveUp(1) }, 2_000],
    [
      'FenceFailed',
      'it gave up and fell silent',
      { lease: fencing(), ...gaveUp(2), silent: [amber] },
      2_000,
    ],
    ['FenceFailed', 'it has given up nothing', { lease: fencing(), outage: null }, 2_000],
    ['FenceFailed', 'it has never reported', { lease: fencing(), reports: {} }, 2_000],
    [
      'ReleaseFailed',
      'the proof was not what was missing',
      { lease: fencing({ phase: 'FENCED' }), ...gaveUp(2) },
      2_000,
    ],
  ])('after %s, if %s', (ending, _, change, delayMs) => {
    expect(delayAfter(ending, change)).toBe(delayMs);
  });

  const hourMs = 3_600_000;
  const fourToday = settledAgo(3 * hourMs, hourMs, 4 * hourMs, 2 * hourMs);
  test.each<[string, string, Partial<RetryFacts>, number]>([
    ['CoolDown', 'lasts until the cool-down ends', settledAgo(100_000), 500_000],
    ['CoolDown', 'allows for its doubling', settledAgo(hourMs, 100_000), 1_100_000],
    ['CoolDown', 'is short if the cool-down has just ended', settledAgo(600_000), 2_000],
    ['CoolDown', 'is short if no failover has settled', {}, 2_000],
    [
      'CoolDown',
      'is short if the new holder signs',
      { ...settledAgo(100_000), lease: released, outage: null },
      125,
    ],
    ['CircuitBreaker', 'lasts until fewer than three failovers count', fourToday, 21 * hourMs],
    ['CircuitBreaker', 'has no known end below the daily limit', settledAgo(hourMs), 60_000],
    ['Unobservable', 'ignores the daily limit', fourToday, 2_000],
  ])('after the refusal %s %s', (code, _, change, delayMs) => {
    expect(delayAfter(`Refused:${code}`, change)).toBe(delayMs);
  });
});

const recordLost = (node: typeof amber) => ({
  [node]: makeReport({ node, distress: 'RecordLost: no file' }),
});

test.each<[string, typeof amber, Partial<RetryFacts>, boolean]>([
  ['a healthy standby', birch, {}, true],
  [
    'a standby of a holder that never reported',
    birch,
    { reports: { [birch]: makeReport() } },
    true,
  ],
  ['a silent standby', birch, { silent: [birch] }, false],
  ['a standby in quarantine', birch, { quarantined: [birch] }, false],
  ['a standby that is behind', birch, { head: 106 }, false],
  [
    'a standby with an incompatible guard',
    birch,
    { reports: { [amber]: makeReport({ build: 'b2 (protocols 2-3)' }), [birch]: makeReport() } },
    false,
  ],
  ['a standby without its record', birch, { reports: recordLost(birch) }, false],
  ['the holder of a settled term', amber, {}, false],
  [
    'the holder during a move, even without its record',
    amber,
    { lease: fencing(), reports: recordLost(amber) },
    true,
  ],
])('whether %s could take the key', (_, node, change, isReady) => {
  expect(isNodeReady(makeFacts(change), node)).toBe(isReady);
});
