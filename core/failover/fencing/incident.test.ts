import { expect, test } from 'vitest';
import {
  amber,
  birch,
  cedar,
  fencing,
  makeApproval,
  makeLease,
  makeReport,
  run,
  t,
  v,
} from '../../../test/support/core.ts';
import { makeIncident, makeMember } from '../../../test/support/lost-machine.ts';
import { hashJson } from '../../canonical.ts';
import { validatorId } from '../../safety/ids.ts';
import { endClaim } from '../../safety/lease.ts';
import type { Attempt } from '../attempts.ts';
import {
  createIncident,
  getMachineId,
  getRequestState,
  getSlotName,
  hasRecovered,
  isAffected,
  namesAll,
} from './incident.ts';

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
  ['its lease was ended', { lease: fencing({ phase: 'FENCED', claim: endClaim }) }, true],
  ['its move has not settled', { lease: { ...moved, phase: 'RELEASED' } }, false],
])('whether a validator has recovered if %s', (_, now, expected) => {
  expect(hasRecovered(makeMember(), { ...silent, ...now })).toBe(expected);
});

test.each<[string, Partial<Now>, boolean]>([
  ['its key is on the silent machine', {}, true],
  ['its guard is back', { report: returned }, false],
  ['its report is gone', { report: undefined }, false],
  ['it was removed', { lease: undefined }, false],
  [
    'its move is under way',
    { lease: { ...moved, phase: 'RELEASED', claim: run('hub-1.t1.a') } },
    true,
  ],
  ['its move has settled', { lease: { ...moved, claim: run('hub-1.t1.a') } }, false],
  [
    'a later move is under way',
    { lease: { ...moved, phase: 'FENCING', claim: run('hub-1.t2.a') } },
    false,
  ],
])('whether the loss affects a validator if %s', (_, now, expected) => {
  expect(isAffected(makeMember(), { ...silent, ...now })).toBe(expected);
});

test('every validator on a machine knows it by the lowest of its node ids', () => {
  expect([
    getMachineId(amber, [{ node: birch }, { node: cedar }]),
    getMachineId(cedar, [{ node: amber }, { node: birch }]),
    getMachineId(cedar, []),
  ]).toEqual([amber, amber, cedar]);
});

test('the first incident of a machine is not paged yet, and its id depends only on its members', () => {
  const { machine, name, openedMs, members } = makeIncident();
  const fields = { machine, name, openedMs, members };
  const id = hashJson([members, '']).slice(0, 32);
  expect(createIncident(undefined, fields)).toEqual({
    ...fields,
    version: 1,
    id,
    page: id,
    isPaged: false,
  });
  expect(createIncident(makeIncident({ version: 4 }), fields).version).toBe(5);
});

test('the hourly limits count an incident under its first member', () => {
  expect(getSlotName(makeIncident())).toBe('hub-1.t1.lost-cccccccccccc');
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
  expect(getRequestState(makeApproval({ execution: run('two') }), ended, 0)).toBe('pending');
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
