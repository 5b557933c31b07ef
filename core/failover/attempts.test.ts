import { expect, test } from 'vitest';
import { birch, run } from '../../test/support/core.ts';
import { type Attempt, repeatsEarlierEnd, upsertAttempt } from './attempts.ts';

const ended = (episode: string, name: string, end: object = {}, startedMs = 0): Attempt => ({
  execution: run(`hub-1.t1.${episode}`),
  startedMs,
  askedBy: 'watch',
  reason: 'Failing.',
  end: { name, code: null, atMs: 1, what: '', next: '', answeredBy: [], downMs: null, ...end },
});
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
  'what the journal keeps, and whether the page would be a repeat: %s',
  (_, entries, kept, isRepeat) => {
    const journal = record(...entries);
    expect(summarize(journal)).toEqual(kept);
    expect(repeatsEarlierEnd(journal, entries.at(-1)!.execution)).toBe(isRepeat);
  },
);

test("an end that Watch observed yields to the execution's own, and keeps the order in time", () => {
  const observed = ended('a', 'Aborted', { observed: true }, 5);
  const own = ended('a', 'Denied');
  expect(record(own, observed)[0]?.end?.name).toBe('Denied');
  expect(record(observed, own)[0]?.end?.name).toBe('Denied');
  expect(summarize(record(ended('b', 'Denied', {}, 9), observed))).toEqual(['b', 'a']);
});
