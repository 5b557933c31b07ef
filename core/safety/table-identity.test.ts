import { describe, expect, test } from 'vitest';
import { amber, birch, cedar, makeLease, makeReport, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { createWriterState, onRefused, onReportRead } from './sole-writer.ts';
import {
  findAbandonedTerm,
  computeNextTerm,
  checkLapseAllowed,
  checkTableIdentity,
  type Adoption,
  type ReportWithTable,
  type TableStatus,
  type TableFacts,
} from './table-identity.ts';
import { monotonicMs } from './time.ts';

const original: TableFacts = { id: 'table-a', restored: null };
const copy: TableFacts = {
  id: 'table-b',
  restored: { from: 'arn:aws:dynamodb:us-east-1:1:table/baton', atMs: 0 },
};
const adoption = (options: Partial<Adoption> = {}): Adoption => ({
  table: copy.id,
  validators: [v],
  without: [],
  by: 'me',
  atMs: 1,
  ...options,
});
const nodes = [
  { id: amber, name: 'amber' },
  { id: birch, name: 'birch' },
  { id: cedar, name: 'cedar' },
];
const reportOn = (
  node: typeof amber,
  id?: string,
  options: Partial<ReportWithTable> = {},
): ReportWithTable =>
  makeReport({
    node,
    armedTerm: undefined,
    ...(id === undefined ? {} : { rest: { table: id, term: 1 } }),
    ...options,
  });
const allReportsOn = (id?: string): Record<string, ReportWithTable | undefined> => ({
  [amber]: reportOn(amber, id),
  [birch]: reportOn(birch, id),
  [cedar]: reportOn(cedar, id),
});
const findProblem = (options: Partial<TableStatus> = {}): ReturnType<typeof checkTableIdentity> =>
  checkTableIdentity({
    validator: v,
    nodes,
    table: copy,
    adoption: adoption(),
    reports: allReportsOn(copy.id),
    lease: makeLease(),
    relinquishes: true,
    ...options,
  });
const findReason = (options: Partial<TableStatus> = {}): string | null =>
  findProblem(options)?.sentence ?? null;

describe('a table that was never restored', () => {
  const here = { table: original, adoption: undefined };
  test('is assumed for guards that name no table and nodes that never reported', () => {
    expect(findReason({ ...here, reports: allReportsOn() })).toBe(null);
    expect(findReason({ ...here, reports: allReportsOn(original.id), relinquishes: false })).toBe(
      null,
    );
    expect(findReason({ ...here, reports: {} })).toBe(null);
  });
  test('releases no key while a guard names another table', () => {
    expect(
      findReason({ ...here, reports: { ...allReportsOn(), [cedar]: reportOn(cedar, 'table-z') } }),
    ).toEqual(wording('cedar', cedar));
  });
});

describe('a restored table', () => {
  test('releases no key until it is adopted for this validator, and a copied adoption is void', () => {
    const message = wording('hub-1');
    expect(findReason({ adoption: undefined })).toEqual(message);
    expect(findReason({ adoption: adoption({ table: original.id }) })).toEqual(message);
    expect(findReason({ adoption: adoption({ validators: [] }) })).toEqual(message);
    expect(findReason()).toBe(null);
  });
  test.each<[string, ReportWithTable | undefined]>([
    ['never reported', undefined],
    ['names none', reportOn(birch)],
    ['names the table before', reportOn(birch, original.id)],
  ])('releases no key while a node %s', (_, report) => {
    const reports = { ...allReportsOn(copy.id), [birch]: report };
    expect(findReason({ reports })).toEqual(wording('birch', birch));
    const without = [
      { validator: v, node: birch, statement: 'It was terminated.', by: 'me', atMs: 1 },
    ];
    expect(findReason({ reports, adoption: adoption({ without }) })).toBe(null);
    for (const other of [{ node: cedar }, { validator: 'hub-2' as typeof v }]) {
      expect(
        findReason({
          reports,
          adoption: adoption({ without: without.map((item) => ({ ...item, ...other })) }),
        }),
      ).not.toBe(null);
    }
  });
  test('exempts only a holder that relinquishes its term in this table from naming it', () => {
    const where = (report: ReportWithTable | undefined, relinquishes: boolean) =>
      findReason({ reports: { ...allReportsOn(copy.id), [amber]: report }, relinquishes });
    expect(where(reportOn(amber), true)).toBe(null);
    for (const report of [
      where(reportOn(amber), false),
      where(undefined, true),
      where(reportOn(amber, original.id), true),
    ]) {
      expect(report).toEqual(wording('amber', amber));
    }
  });
});

describe('a lease that was restored from a backup', () => {
  const put = (
    options: Partial<ReportWithTable>,
    node = birch,
  ): ReturnType<typeof checkTableIdentity> =>
    findProblem({
      table: original,
      reports: { ...allReportsOn(original.id), [node]: reportOn(node, original.id, options) },
      lease: makeLease({ term: t(1) }),
    });
  test('releases no key while a node holds a term that the lease does not know', () => {
    expect(put({ armedTerm: t(2) })).toEqual({
      sentence: wording('birch', birch, 'term 2'),
      next: wording('sudo systemctl restart baton-guard@hub-1', 'birch'),
    });
    expect(put({ armedTerm: t(1) })).toBe(null);
    expect(put({ armedTerm: t(2), relinquished: { term: t(2), watermark: null } })).toBe(null);
  });
  test('exempts the holder, which is fenced before any release', () => {
    expect(put({ armedTerm: t(2) }, amber)).toBe(null);
  });
  test('gets a next term above all reported terms, except impossibly high ones', () => {
    const seen = [
      reportOn(amber, 'a', { floor: 3 }),
      undefined,
      reportOn(birch, 'a', { rest: { table: 'a', term: 7 } }),
    ];
    expect(computeNextTerm(makeLease(), seen)).toBe(8);
    expect(computeNextTerm(makeLease({ term: t(9) }), seen)).toBe(10);
    expect(computeNextTerm(makeLease(), [reportOn(amber, 'a', { armedTerm: t(4) })])).toBe(5);
    expect(
      computeNextTerm(makeLease(), [
        reportOn(amber, 'a', { armedTerm: t(4), relinquished: { term: t(5), watermark: null } }),
      ]),
    ).toBe(6);
    expect(computeNextTerm(makeLease(), [reportOn(amber, 'a', { floor: 1_000_001 })])).toBe(
      1_000_002,
    );
    expect(computeNextTerm(makeLease(), [reportOn(amber, 'a', { floor: 1_000_002 })])).toBe(2);
  });
});

describe("a report's sequence", () => {
  const [me, sent] = ['a'.repeat(32), monotonicMs(0)];
  const seen = onReportRead(createWriterState(me), makeReport({ sequence: 7 }), sent);
  test.each([makeReport({ sequence: 6 }), undefined])(
    'that has decreased means a restore, even for a guard that is waiting to take over',
    (found) => {
      expect(onRefused(seen, found, sent)).toMatchObject({
        mode: 'displaced',
        tableRolledBack: true,
      });
    },
  );
  test('that has increased means another guard', () => {
    expect(onRefused(seen, makeReport({ sequence: 8 }), sent)).toMatchObject({
      mode: 'new',
      tableRolledBack: false,
    });
    expect(onRefused({ ...seen, mode: 'writer' }, makeReport({ sequence: 7 }), sent)).toMatchObject(
      {
        mode: 'displaced',
        tableRolledBack: false,
      },
    );
  });
});

test('a lapse proves nothing if the guard reads another table, or the table is unknown', () => {
  expect(checkLapseAllowed(reportOn(amber), original)).toBe(null);
  expect(checkLapseAllowed(reportOn(amber, copy.id), copy)).toBe(null);
  for (const report of [undefined, reportOn(amber), reportOn(amber, original.id)]) {
    expect(checkLapseAllowed(report, copy)).toEqual(wording());
  }
  expect(checkLapseAllowed(reportOn(amber), null)).toEqual(wording());
});

describe('a starting guard gives up', () => {
  const findAbandoned = (more: Partial<Parameters<typeof findAbandonedTerm>[0]>): number =>
    findAbandonedTerm({
      node: amber,
      moved: false,
      highestTermSeen: 1,
      report: makeReport(),
      lease: makeLease(),
      ...more,
    });
  test('nothing in the table that it used before', () => {
    expect(findAbandoned({})).toBe(0);
    expect(findAbandoned({ lease: undefined, highestTermSeen: 9 })).toBe(0);
  });
  test('every term that it was given, after a move from another table', () => {
    expect(findAbandoned({ moved: true })).toBe(1);
    expect(findAbandoned({ moved: true, lease: makeLease({ term: t(4) }) })).toBe(4);
    expect(findAbandoned({ moved: true, lease: makeLease({ term: t(4), holder: birch }) })).toBe(1);
    expect(
      findAbandoned({ moved: true, report: undefined, lease: makeLease({ holder: birch }) }),
    ).toBe(0);
    expect(findAbandoned({ moved: true, report: undefined, lease: undefined })).toBe(0);
  });
  test('every term that it was given, if the lease is older than a term that it has seen', () => {
    expect(findAbandoned({ highestTermSeen: 2, report: makeReport({ armedTerm: t(2) }) })).toBe(2);
  });
});

test('without a lease, no node is excused as a holder that can relinquish', () => {
  const reports = { ...allReportsOn(copy.id), [amber]: reportOn(amber) };
  expect(findProblem({ reports })).toBeNull();
  expect(findProblem({ reports, lease: undefined })?.sentence).toEqual(wording('amber', amber));
});
