import { expect, test } from 'vitest';
import { birch, robin, run, t } from '../../test/support/core.ts';
import { hashJson } from '../canonical.ts';
import { listEndingNews } from '../alerts/ending-notice.ts';
import {
  type Attempt,
  createAttempt,
  getEndReason,
  hashPlanBasis,
  hasYielded,
  isByWatch,
  isDenied,
  upsertAttempt,
} from './attempts.ts';

const ended = (episode: string, name: string, end: object = {}, startedMs = 0): Attempt => ({
  execution: run(`hub-1.t1.${episode}`),
  startedMs,
  askedBy: 'watch',
  reason: 'Failing.',
  end: { name, code: null, atMs: 1, what: '', next: '', answeredBy: [], downMs: null, ...end },
});
const running = (episode: string, startedMs = 0): Attempt => {
  const { end: _, ...entry } = ended(episode, '', {}, startedMs);
  return entry;
};
const record = (...entries: Attempt[]): readonly Attempt[] =>
  entries.reduce<readonly Attempt[]>(upsertAttempt, []);
const summarize = (attempts: readonly Attempt[]): string[] =>
  attempts.map(({ execution, folded }) => `${execution.slice(9)}${folded ? `+${folded}` : ''}`);

test('a day of retries that fail in two ways takes two entries', () => {
  const retries = Array.from({ length: 700 }, (_, index) =>
    ended(`again-${index}`, 'Refused', { code: index % 2 ? 'Unobservable' : 'CandidateNotReady' }),
  );
  const journal = record(
    ended('old', 'Done'),
    ended('first', 'Refused', { code: 'Unobservable' }),
    ...retries,
  );
  expect(summarize(journal)).toEqual(['again-699+349', 'again-698+349', 'first', 'old']);
});

const unsettled = {
  basis: 'b',
  to: birch,
  lowersFloor: false,
  unsettled: { execution: 'x', atMs: 1 },
};

test.each<[string, Attempt[], string[], boolean]>([
  [
    'the first retry',
    [ended('first', 'Expired'), ended('again-1', 'Expired')],
    ['again-1', 'first'],
    true,
  ],
  [
    'a new kind of failure',
    [ended('again-1', 'Expired'), ended('again-2', 'FenceFailed')],
    ['again-2', 'again-1'],
    false,
  ],
  [
    'an end that is recorded twice',
    [ended('again-1', 'Expired'), ended('again-2', 'Expired'), ended('again-2', 'Expired')],
    ['again-2+1'],
    true,
  ],
  [
    'a new outage',
    [ended('again-1', 'Expired'), ended('new', 'Expired')],
    ['new', 'again-1'],
    false,
  ],
  [
    'a retry in a new outage',
    [ended('again-1', 'Expired'), ended('new', 'FenceFailed'), ended('again-2', 'Expired')],
    ['again-2', 'new', 'again-1'],
    false,
  ],
  [
    'a retry that is still running',
    [ended('again-1', 'Expired'), running('again-2')],
    ['again-2', 'again-1'],
    false,
  ],
  [
    'a retry after one that is still running',
    [ended('again-1', 'Expired'), running('again-2'), ended('again-3', 'Expired')],
    ['again-3+1', 'again-2'],
    true,
  ],
  [
    'a retry after an execution that only joined',
    [ended('again-1', 'Expired'), ended('other', 'Joined'), ended('again-2', 'Expired')],
    ['again-2+1', 'other'],
    true,
  ],
  [
    'a retry after one that succeeded',
    [ended('again-1', 'Expired'), ended('again-2', 'Done'), ended('again-3', 'Expired')],
    ['again-3', 'again-2', 'again-1'],
    false,
  ],
  [
    'a new kind of failure after a folded one',
    [ended('again-1', 'Expired'), ended('again-2', 'Expired'), ended('again-3', 'FenceFailed')],
    ['again-3', 'again-2+1'],
    false,
  ],
  [
    'a refusal whose code is the name of another end',
    [ended('again-1', 'Denied'), ended('again-2', 'Refused', { code: 'Denied' })],
    ['again-2', 'again-1'],
    true,
  ],
  [
    'a retry that began earlier and ends later',
    [running('again-1'), ended('again-2', 'Expired'), ended('again-1', 'Expired')],
    ['again-2', 'again-1'],
    true,
  ],
  [
    'retries that moved the key',
    [ended('again-1', 'NotSigning'), ended('again-2', 'NotSigning')],
    ['again-2', 'again-1'],
    true,
  ],
  [
    'a retry that an approver answered',
    [ended('again-1', 'Denied', { answeredBy: ['alex'] }), ended('again-2', 'Denied')],
    ['again-2', 'again-1'],
    true,
  ],
  [
    'a retry that the daily limit counts',
    [{ ...ended('again-1', 'FenceFailed'), move: unsettled }, ended('again-2', 'FenceFailed')],
    ['again-2', 'again-1'],
    true,
  ],
])(
  'what the journal keeps, and whether a page about each earlier end leaves this one no news: %s',
  (_, entries, kept, isRepeat) => {
    const journal = record(...entries);
    expect(summarize(journal)).toEqual(kept);
    const [news, ...told] = entries
      .map((entry, index) => listEndingNews(record(...entries.slice(0, index + 1)), entry))
      .toReversed();
    expect(news?.every((entry) => told.flat().includes(entry))).toBe(isRepeat);
  },
);

test("an end that Watch observed yields to the execution's own, and keeps the order in time", () => {
  const observed = ended('a', 'Aborted', { observed: true }, 5);
  const own = ended('a', 'Denied');
  expect(record(own, observed)[0]?.end?.name).toBe('Denied');
  expect(record(observed, own)[0]?.end?.name).toBe('Denied');
  expect(summarize(record(ended('b', 'Denied', {}, 9), observed))).toEqual(['b', 'a']);
});

test('a new attempt keeps 300 characters of its requester and 200 of its reason', () => {
  const create = (by: string, reason: string): Attempt =>
    createAttempt({ execution: run('one'), cause: { kind: 'operator', by, reason } }, 5);
  const [askedBy, reason] = ['a'.repeat(300), 'r'.repeat(200)];
  expect(create(askedBy, reason)).toEqual({ execution: 'one', startedMs: 5, askedBy, reason });
  expect(create(`${askedBy}a`, `${reason}r`)).toMatchObject({
    askedBy: `${askedBy}…`,
    reason: `${reason}…`,
  });
});

test.each<[Attempt, string]>([
  [ended('a', 'Refused', { code: 'Paused' }), 'Paused'],
  [ended('a', 'Refused'), 'Refused'],
  [ended('a', 'FenceFailed', { code: 'PowerFailed' }), 'FenceFailed'],
  [running('a'), 'Stopped'],
])(
  'an attempt ends with the code of its refusal, or else its last state: case %#',
  (entry, expected) => {
    expect(getEndReason(entry)).toBe(expected);
  },
);

const move = { basis: 'b', to: birch, lowersFloor: false };

test('an update adds the plan and the end, and changes nothing else', () => {
  const [first, later] = [running('a', 1), running('b', 2)];
  const done = { ...ended('a', 'Done', {}, 9), askedBy: robin };
  expect(record(first, later, { ...running('a', 8), move })).toStrictEqual([
    later,
    { ...first, move },
  ]);
  expect(record(first, later, done)).toStrictEqual([later, { ...first, end: done.end }]);
  expect(record(done, { ...first, move })).toStrictEqual([{ ...done, move }]);
});

test('an observed end completes a running attempt, or goes behind those that began later', () => {
  const observed = ended('a', 'Aborted', { observed: true }, 5);
  expect(record(running('a', 5), observed)).toEqual([observed]);
  const others = [running('old', 1), running('same', 5), running('late', 7), running('last', 9)];
  expect(summarize(record(...others, observed))).toEqual(['last', 'late', 'a', 'same', 'old']);
  expect(summarize(record(running('last', 9), ended('a', 'Done')))).toEqual(['a', 'last']);
});

test('a full journal keeps its twenty newest plans, and otherwise its newest entries', () => {
  const plans = Array.from({ length: 25 }, (_, index) => ({ ...running(`plan-${index}`), move }));
  const refusals = Array.from({ length: 40 }, (_, index) => ended(`no-${index}`, 'Refused'));
  expect(record(...plans, ...refusals)).toEqual(
    [...plans.slice(5), ...refusals.slice(10)].toReversed(),
  );
});

test('the basis of a plan is a short hash of its term, phase and configuration', () => {
  expect(hashPlanBasis({ term: t(3), phase: 'HELD', config: 'c' })).toBe(
    hashJson([3, 'HELD', 'c']).slice(0, 16),
  );
});

test('only the attempts that Watch requested are its own', () => {
  expect([running('a'), { ...running('a'), askedBy: robin }].map(isByWatch)).toEqual([true, false]);
});

test('an attempt has yielded if it joined another, or was replaced', () => {
  const entries = [ended('a', 'Joined'), ended('a', 'Replaced'), ended('a', 'Done'), running('a')];
  expect(entries.map(hasYielded)).toEqual([true, true, false, false]);
});

test.each<[string, Attempt, boolean]>([
  ['an approver denied it', ended('a', 'Denied', { answeredBy: ['robin', 'sam', 'alex'] }), true],
  [
    'its requester withdrew it',
    ended('a', 'Denied', { answeredBy: ['alex', 'sam', 'robin'] }),
    false,
  ],
  ['its list was denied', ended('a', 'Refused', { code: 'Denied' }), true],
  ['it expired', ended('a', 'Expired'), false],
  ['it is still running', running('a'), false],
])('whether an attempt counts as denied if %s', (_, entry, expected) => {
  expect(isDenied({ ...entry, askedBy: robin })).toBe(expected);
});
