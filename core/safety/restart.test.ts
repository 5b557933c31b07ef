import { expect, test } from 'vitest';
import { amber, makeLease, proof, t } from '../../test/support/core.ts';
import type { Lease } from './lease.ts';
import {
  decideRestart,
  findRestart,
  markRestart,
  readRestartMark,
  withoutRestartMark,
} from './restart.ts';

const evidence = proof({ node: amber, term: t(1) });
const sealed = { node: amber, term: t(13), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' };
const toReport = (declared?: number, relinquished?: number) => ({
  ...(declared && { armedTerm: t(declared) }),
  ...(relinquished && { relinquished: { term: t(relinquished), watermark: null } }),
});

interface Facts {
  readonly lease?: Partial<Lease>;
  readonly replacedTerm?: number;
  readonly isResumed?: boolean;
  readonly changesKeys?: boolean;
}

test.each<[string, ReturnType<typeof toReport>, Facts, { since: number | null } | null]>([
  ['a holder that signs on', toReport(5), {}, { since: 5 }],
  ['one that relinquished before its term', toReport(5, 4), {}, { since: 5 }],
  ['one that got the key back', toReport(5), { replacedTerm: 4 }, { since: 5 }],
  ['one that has missed reinstatements', toReport(1), {}, { since: 1 }],
  ['the same after a move back', toReport(3), { replacedTerm: 3 }, { since: 3 }],
  ['one that was replaced since it signed', toReport(1), { replacedTerm: 2 }, { since: 5 }],
  ['one that has never signed', toReport(), { replacedTerm: 5 }, { since: 5 }],
  ['a resumed execution', toReport(5), { lease: { term: t(7) }, isResumed: true }, { since: 5 }],
  ['a term that may hide a retirement', toReport(5), { lease: { term: t(7) } }, { since: null }],
  ['a release that has begun', toReport(5), { replacedTerm: 6 }, { since: null }],
  ['other keys', toReport(5), { changesKeys: true }, { since: null }],
  ['no watermark to keep', toReport(5), { lease: { watermark: undefined } }, { since: null }],
  ['a relinquish', toReport(5, 6), {}, null],
  ['a term that was given up', toReport(5, 5), {}, null],
  ['a proof', toReport(5), { lease: { evidence } }, null],
])('Reinstate decides for %s', (_, report, facts, expected) => {
  const lease = makeLease({ phase: 'FENCING', term: t(6), releasedTerm: t(5), ...facts.lease });
  const all = { replacedTerm: 0, isResumed: false, changesKeys: false, ...facts, lease, report };
  expect(decideRestart(all)).toEqual(expected);
});

const marked = (since: number | null): Partial<Lease> => ({
  sealed: markRestart(sealed, { since: since === null ? null : t(since) }),
});

test.each<[string, ReturnType<typeof toReport> | undefined, Partial<Lease>, object | null]>([
  ['a marked term', toReport(11), marked(11), { since: 11 }],
  ['the same after a late relinquish', toReport(11, 12), marked(11), { since: 11 }],
  ['the same on a restored disk', toReport(11, 11), marked(11), { since: 11 }],
  ['a mark without a term', toReport(1, 2), marked(null), { since: null }],
  ['a mark that is later than its last signature', toReport(10), marked(11), null],
  ['a term that it has declared', toReport(13), marked(11), null],
  ['its first term', toReport(), marked(null), null],
  ['its first term, without a report', undefined, marked(11), null],
  ['a reinstatement by an earlier release', toReport(11, 10), { sealed }, { since: 11 }],
  ['the same after further terms', toReport(10), { sealed }, { since: null }],
  ['the same after it has given up its term', toReport(11, 11), { sealed }, null],
  ['a term that is too early for that', toReport(12), { sealed }, null],
  ['the same after its relinquish', toReport(11, 12), { sealed }, null],
  ['a move back', toReport(11), { sealed, evidence }, null],
])('a guard decides for %s', (_, report, fields, expected) => {
  const lease = makeLease({ phase: 'RELEASED', term: t(13), releasedTerm: t(13), ...fields });
  expect(findRestart(lease, report)).toEqual(expected);
});

test.each([marked(11), marked(null), { sealed }, {}])(
  'the mark comes off the key: %j',
  (fields) => {
    const opened = withoutRestartMark(makeLease(fields));
    expect(opened).toStrictEqual(makeLease(fields.sealed ? { sealed } : {}));
    expect(readRestartMark(opened.sealed)).toBeNull();
  },
);
