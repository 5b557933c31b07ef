import { describe, expect, test } from 'vitest';
import { states } from '../../test/support/console.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { hashJson } from '../canonical.ts';
import { findDuePages, updateProblems, type Pageable } from './pages.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../view/status.ts';

const view = (state: string, validator = 'hub-1', change: Partial<ValidatorStatus> = {}) => ({
  ...buildValidatorStatus(states[state]!(validator)),
  ...change,
});

describe('a problem', () => {
  const paged = { down: { sinceMs: 1, page: 'p' } };

  test('dates from the first survey that found it', () => {
    expect(updateProblems(view('failing'), {}, 9)).toEqual({ down: { sinceMs: 9 } });
    expect(updateProblems(view('failing'), { down: { sinceMs: 1 } }, 9)).toEqual({
      down: { sinceMs: 1 },
    });
  });
  test('that has not paged is forgotten once it is not found', () => {
    expect(updateProblems(view('suspect'), { down: { sinceMs: 1 } }, 9)).toEqual({});
  });
  test('is not noted during a pause', () => {
    expect(updateProblems(view('failing', 'hub-1', { paused: true }), {}, 9)).toEqual({});
  });
  test.each<[Partial<ValidatorStatus>, object]>([
    [{ health: 'healthy' }, {}],
    [{ health: 'inactive' }, {}],
    [{ health: 'unknown' }, paged],
    [{ health: 'healthy', paused: true }, paged],
  ])('that has paged is over only once all is well: %j', (change, left) => {
    expect(updateProblems(view('healthy', 'hub-1', change), paged, 9)).toEqual(left);
  });
});

describe('the pages that are due', () => {
  const down = (validator: string, change: Partial<ValidatorStatus> = {}): Pageable => ({
    status: view('failing', validator, change),
    problems: { down: { sinceMs: 1_000 } },
  });
  const listSubjects = (all: Pageable[], nowMs = 1_000_000) =>
    findDuePages(all, nowMs).map(({ notice }) => notice.subject);
  const getKey = (): string => hashJson(['hub-1', 'down', 1_000]).slice(0, 32);
  const message = wording(
    'amber',
    'term 1',
    '2026-11-28 04:10:33',
    '2 min',
    '61',
    '43',
    'baton failover hub-1',
  );

  test('include a validator that has been down for 45 s', () => {
    const member = down('hub-1');
    expect(findDuePages([member], 45_999)).toEqual([]);
    expect(findDuePages([member], 46_000)).toEqual([
      {
        concern: 'down',
        members: [expect.objectContaining(member)],
        notice: {
          kind: 'trouble',
          runbook: 'ValidatorFailing',
          page: getKey(),
          validator: 'hub-1',
          subject: wording('hub-1'),
          message,
        },
      },
    ]);
  });
  test.each<[string, string, Pageable['problems']]>([
    ['has paged', 'failing', { down: { sinceMs: 0, page: 'p' } }],
    ['is no longer found', 'failing', { stuck: { sinceMs: 0 } }],
    ['never pages', 'halted', { 'on a halted chain': { sinceMs: 0 } }],
  ])('include no problem that %s', (_, state, problems) => {
    expect(listSubjects([{ status: view(state), problems }])).toEqual([]);
  });
  test('are one for three validators of a chain with the same concern', () => {
    const all = ['hub-1', 'hub-2', 'hub-3'].map((validator) => down(validator));
    const title = wording('cometbft hub');
    expect(findDuePages(all, 46_000)).toEqual([
      {
        concern: 'down',
        members: all.map((member): unknown => expect.objectContaining(member)),
        notice: {
          kind: 'trouble',
          runbook: 'ValidatorFailing',
          page: getKey(),
          subject: wording(title),
          message: wording(title, 'hub-1, hub-2, hub-3', 'baton status', message),
        },
      },
    ]);
  });
  test('are separate for another chain or concern', () => {
    const silent = { status: view('dead', 'd'), problems: { 'missing a guard': { sinceMs: 0 } } };
    expect(listSubjects([down('a'), down('b'), down('c', { chain: 'solana' }), silent])).toEqual(
      ['a', 'b', 'c', 'd'].map((validator) => wording(` ${validator} `)),
    );
  });
});
