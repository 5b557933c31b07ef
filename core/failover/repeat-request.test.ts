import { expect, test } from 'vitest';
import { birch, cedar, robin, run, t } from '../../test/support/core.ts';
import { decideRepeat, yieldsToPending } from './repeat-request.ts';
import { type Attempt, hashPlanBasis } from './attempts.ts';
import type { Plan } from './plan.ts';

const plan = {
  term: t(1),
  phase: 'HELD',
  config: 'c',
  candidate: birch,
  cause: { kind: 'operator' },
} as Plan;
const move = { basis: hashPlanBasis(plan), to: birch, lowersFloor: false };

test.each<[string, object, object, boolean]>([
  ['the same move', {}, {}, true],
  ['the same move, approved a moment ago', {}, { state: 'approved' }, true],
  ['an operator wants another node', { candidate: cedar }, {}, false],
  ['Watch would take another node', { candidate: cedar, cause: { kind: 'verdict' } }, {}, true],
  ['the configuration has changed', { config: 'd', cause: { kind: 'verdict' } }, {}, false],
  ['the term has moved on', { term: 2 }, {}, false],
  ['an operator wants a lower starting watermark', { lower: {} }, {}, false],
  ['an attestation waits', {}, { purpose: 'attestation', term: 2 }, true],
  [
    'an attestation of an older term waits',
    { term: 3 },
    { purpose: 'attestation', term: 2 },
    false,
  ],
])('a plan joins the pending request or replaces it: %s', (_, change, pending, joins) => {
  expect(
    yieldsToPending(
      { ...plan, ...change },
      { purpose: 'approval', state: 'pending', ...pending },
      move,
    ),
  ).toBe(joins);
});

const pendingAttempt: Attempt = {
  execution: run('hub-1.t1.e'),
  startedMs: 0,
  askedBy: robin,
  reason: 'x',
  move,
};
const ended = (name: string, answeredBy: string[] = [], atMs = 1_000): Attempt => ({
  ...pendingAttempt,
  end: { name, atMs, answeredBy, what: '', next: '', downMs: null },
});

test.each<[string, Attempt[], object]>([
  ['nothing was tried', [], { state: 'first' }],
  [
    'a request is pending',
    [ended('Joined'), { ...pendingAttempt, move: { ...move, answerByMs: 99_000 } }],
    { state: 'open' },
  ],
  [
    'its execution was stopped, and its time is over',
    [{ ...pendingAttempt, move: { ...move, answerByMs: 1 } }],
    { state: 'first' },
  ],
  ['an approver denied', [ended('Denied', ['alex']), ended('Expired')], { state: 'denied' }],
  ['the requester withdrew', [ended('Denied', ['robin'])], { state: 'first' }],
  ['an approver denied before this outage', [ended('Denied', ['alex'], 499)], { state: 'first' }],
  ['no proof was found', [ended('Unfenceable')], { state: 'first' }],
  ['the attestation expired', [ended('AttestationExpired')], { atMs: 61_000 }],
  [
    'a repeat was refused',
    [
      { ...ended('Refused'), move: undefined, execution: run('hub-1.t1.again-1') },
      ended('Expired'),
    ],
    { atMs: 121_000 },
  ],
  [
    'requests expire for a day',
    Array.from({ length: 50 }, () => ended('Expired')),
    { atMs: 1_801_000 },
  ],
])('what Watch does when %s', (_, attempts, expected) => {
  expect(decideRepeat(attempts, { beganMs: 500, nowMs: 50_000 })).toMatchObject(expected);
});
