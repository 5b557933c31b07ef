import { expect, test } from 'vitest';
import {
  birch,
  fencing,
  makeApproval,
  makeLease,
  makeReport,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { makeIncident, makeMember } from '../../test/support/lost-machine.ts';
import { validatorId } from '../safety/ids.ts';
import type { Attempt } from './attempts.ts';
import { createIncident, getRequestState, hasRecovered, namesAll } from './incident.ts';

type Now = Parameters<typeof hasRecovered>[1];
const silent: Now = { lease: makeLease(), report: makeReport(), verdict: undefined, openForMs: 0 };
const moved = makeLease({ term: t(2), holder: birch });
const returned = makeReport({ sequence: makeReport().sequence + 1 });

test.each<[string, Partial<Now>, boolean]>([
  ['its chain has not shown a miss yet', {}, false],
  ['its chain has shown none for half an hour', { openForMs: 1_800_000 }, true],
  ['it is still down by then', { openForMs: 1_800_000, verdict: 'failing' }, false],
  ['it is being moved', { lease: fencing() }, false],
  ['it signs on another machine', { lease: moved }, true],
  ['it was moved, and does not sign', { lease: moved, verdict: 'failing' }, false],
  ['its guard is back', { report: returned }, true],
  [
    'its guard is back, and nobody sees the chain',
    { report: returned, verdict: 'unobservable' },
    false,
  ],
  ['it was removed', { lease: undefined, verdict: 'failing' }, true],
])('whether a validator has recovered if %s', (_, now, expected) => {
  expect(hasRecovered(makeMember(), { ...silent, ...now })).toBe(expected);
});

test('a second loss keeps a page that is still open, and never the approval', () => {
  const open = makeIncident();
  const next = createIncident(open, open);
  expect([next.page, next.id === open.id]).toEqual([open.page, false]);
  expect(createIncident({ ...open, closedMs: 1 }, open).page).not.toBe(open.page);
});

test('a request is over once it has expired or its execution has ended, unless it was decided', () => {
  const end = { name: 'Aborted', atMs: 1, what: '', next: '', answeredBy: [], downMs: null };
  const ended: Attempt[] = [
    { execution: run('one'), startedMs: 0, askedBy: 'watch', reason: '', end },
  ];
  expect([
    getRequestState(makeApproval(), [], 0),
    getRequestState(makeApproval(), [], makeApproval().expiresAtMs),
    getRequestState(makeApproval(), ended, 0),
    getRequestState(makeApproval({ state: 'approved' }), ended, 1e9),
    getRequestState(makeApproval({ state: 'denied' }), ended, 1e9),
  ]).toEqual(['pending', 'over', 'over', 'approved', 'denied']);
});

test('a request allows a cut only under the validators that it names', () => {
  const named = validatorId.parse('hub-2');
  const request = { validator: v, neighbours: [named] };
  expect([
    namesAll(request, [v, named]),
    namesAll(request, [named, validatorId.parse('hub-3')]),
    namesAll({ validator: v }, [v]),
  ]).toEqual([true, false, false]);
});
