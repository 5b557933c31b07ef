import { expect, test } from 'vitest';
import { amber, birch, fencing, t } from '../../test/support/core.ts';
import { findApprovedKeys, findWayBack, mayUseFewVantages } from './approved-term.ts';
import type { Lease } from './lease.ts';

const fencedMs = 1_000_000;
const evidence = { kind: 'relinquished', node: amber, atMs: fencedMs } as Lease['evidence'];
const lease = { ...fencing({ phase: 'RELEASED', holder: birch }), evidence } as Lease;
const approved = {
  term: lease.term,
  claim: lease.claim,
  config: 'hash',
  wayBack: true,
  probationMs: 60_000,
  fewVantages: true,
};
const facts = { approved, lease, configHash: 'hash' };
const own = { kind: 'failover', execution: lease.claim as string, cause: { kind: 'operator' } };
const byWatch = { kind: 'failover', execution: 'later', cause: { kind: 'verdict' } };

test.each<[string, object, string | undefined, boolean]>([
  ['in its own term', {}, amber, true],
  ['that is missing', { approved: undefined }, undefined, false],
  ['of another term', { approved: { ...approved, term: t(9) } }, undefined, false],
  ['of another execution', { approved: { ...approved, claim: 'other' } }, undefined, false],
  ['of another configuration', { configHash: 'other' }, undefined, false],
  [
    'of other keys',
    { approved: { ...approved, settings: 'same' }, configHash: 'other', settingsHash: 'same' },
    amber,
    true,
  ],
  [
    'of other settings',
    { approved: { ...approved, settings: 'old' }, configHash: 'other', settingsHash: 'new' },
    undefined,
    false,
  ],
  ['without a way back', { approved: { ...approved, wayBack: false } }, undefined, true],
  [
    'that needs the usual vantages',
    { approved: { ...approved, fewVantages: false } },
    amber,
    false,
  ],
  ['before the proof', { lease: { ...lease, evidence: undefined } }, undefined, true],
  ['before the release', { lease: { ...lease, holder: amber } }, undefined, true],
])('what is covered by an approval %s', (_, change, wayBack, fewVantages) => {
  expect(findWayBack({ ...facts, ...change }, own, fencedMs)).toBe(wayBack);
  expect(mayUseFewVantages({ ...facts, ...change })).toBe(fewVantages);
});

test.each([
  ['the approved execution, however late', own, 600_000, amber],
  ['a switchover', { ...own, kind: 'switchover' }, 0, undefined],
  ["an operator's later failover", { ...own, execution: 'later' }, 0, undefined],
  ['Watch within the probation', byWatch, 59_999, amber],
  ['Watch after it', byWatch, 60_000, undefined],
  ['Watch with a clock that has jumped back', byWatch, -60_000, undefined],
])('the way back for %s', (_, request, afterMs, wayBack) => {
  expect(findWayBack(facts, request, fencedMs + afterMs)).toBe(wayBack);
});

const keys = { boxes: ['hash'] };

test.each<[string, object | undefined, object | null | undefined]>([
  ['this term', { keys }, keys],
  ['an interrupted term', { keys, term: t(4) }, keys],
  ['a term that was released', { keys, term: t(3) }, undefined],
  ['no record', undefined, undefined],
  ['an unknown holder', { keys: null, config: 'other' }, null],
  ['an earlier release', {}, null],
  ['an earlier release, after a change', { config: 'other' }, undefined],
])('the approved keys of %s', (_, change, expected) => {
  const moving = fencing({ term: t(5), releasedTerm: t(3) });
  const record = change && { ...approved, term: t(5), ...change };
  expect(findApprovedKeys({ ...facts, lease: moving, approved: record })).toEqual(expected);
});
