import { expect, test } from 'vitest';
import { birch, cedar, robin, t } from '../../../test/support/core.ts';
import { yieldsToPending } from './pending-request.ts';
import { hashPlanBasis } from '../attempts.ts';
import type { Plan } from '../plan.ts';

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
  ["an operator's failover meets Watch's request", {}, { requester: 'watch' }, true],
  ["a switchover meets Watch's request", { kind: 'switchover' }, { requester: 'watch' }, false],
  ['a second list begins with the same move', { kind: 'switchover', batch: {} }, {}, false],
  [
    "a failover meets a list with the validator's own policy",
    { kind: 'failover' },
    { batch: { policies: [{}] } },
    true,
  ],
  [
    'a failover meets a list that needs other approvers too',
    { kind: 'failover' },
    { batch: { policies: [{}, {}] } },
    false,
  ],
  ["a switchover meets an operator's request", { kind: 'switchover' }, {}, true],
  ['a failover meets a request without a list', { kind: 'failover' }, {}, true],
  [
    'a switchover meets a list with several policies',
    { kind: 'switchover' },
    { batch: { policies: [{}, {}] } },
    true,
  ],
  [
    'a failover meets such a list once it is approved',
    { kind: 'failover' },
    { state: 'approved', batch: { policies: [{}, {}] } },
    true,
  ],
  ['an attestation of the same term waits', { term: 2 }, { purpose: 'attestation', term: 2 }, true],
  ['an attestation was given', {}, { purpose: 'attestation', term: 2, state: 'approved' }, false],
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
      { purpose: 'approval', state: 'pending', requester: robin, ...pending },
      move,
    ),
  ).toBe(joins);
});

test('a plan replaces a request whose own plan is unknown', () => {
  const pending = { purpose: 'approval', state: 'pending', requester: robin } as const;
  expect(yieldsToPending(plan, pending, undefined)).toBe(false);
});
