import { describe, expect, test } from 'vitest';
import { amber, birch, cedar, leaseOf, reportOf, t, v } from '../../test/support/core.ts';
import { createWriterState, onRefused, onReportRead } from './sole-writer.ts';
import {
  findAbandonedTerm,
  computeNextTerm,
  checkLapseAllowed,
  checkTableIdentity,
  type Adoption,
  type PlacedReport,
  type TableStatus,
  type TableFacts,
} from './table-identity.ts';
import { steadyMs } from './time.ts';

const plain: TableFacts = { id: 'table-a', restored: null };
const copy: TableFacts = {
  id: 'table-b',
  restored: { from: 'arn:aws:dynamodb:us-east-1:1:table/baton', atMs: 0 },
};
const adoption = (of: Partial<Adoption> = {}): Adoption => ({
  table: copy.id,
  validators: [v],
  without: [],
  by: 'me',
  atMs: 1,
  ...of,
});
const nodes = [
  { id: amber, name: 'amber' },
  { id: birch, name: 'birch' },
  { id: cedar, name: 'cedar' },
];
const on = (node: typeof amber, id?: string, of: Partial<PlacedReport> = {}): PlacedReport =>
  reportOf({
    node,
    armedTerm: undefined,
    ...(id === undefined ? {} : { rest: { table: id, term: 1 } }),
    ...of,
  });
const all = (id?: string): Record<string, PlacedReport | undefined> => ({
  [amber]: on(amber, id),
  [birch]: on(birch, id),
  [cedar]: on(cedar, id),
});
const notHere = (of: Partial<TableStatus> = {}): ReturnType<typeof checkTableIdentity> =>
  checkTableIdentity({
    validator: v,
    nodes,
    table: copy,
    adoption: adoption(),
    reports: all(copy.id),
    lease: leaseOf(),
    relinquishes: true,
    ...of,
  });
const why = (of: Partial<TableStatus> = {}): string | null => notHere(of)?.sentence ?? null;

describe('a table that was never restored', () => {
  const here = { table: plain, adoption: undefined };
  test('is that of guards which name none, and of nodes that never reported', () => {
    expect(why({ ...here, reports: all() })).toBe(null);
    expect(why({ ...here, reports: all(plain.id), relinquishes: false })).toBe(null);
    expect(why({ ...here, reports: {} })).toBe(null);
  });
  test('releases nobody while a guard names another one', () => {
    expect(why({ ...here, reports: { ...all(), [cedar]: on(cedar, 'table-z') } })).toBe(
      `cedar (${cedar}) is not known to rest on this table: its guard rests on another table, and may sign by the leases there.`,
    );
  });
});

describe('a restored table releases', () => {
  test('nobody before it was adopted for this validator; what a copy says of that is void', () => {
    const sentence = 'The table was restored from a copy, and nobody has adopted it for hub-1.';
    expect(why({ adoption: undefined })).toBe(sentence);
    expect(why({ adoption: adoption({ table: plain.id }) })).toBe(sentence);
    expect(why({ adoption: adoption({ validators: [] }) })).toBe(sentence);
    expect(why()).toBe(null);
  });
  test.each<[string, PlacedReport | undefined, string]>([
    ['never reported', undefined, 'its guard has never reported into it'],
    ['names none', on(birch), 'its guard does not say which table it rests on'],
    [
      'names the table before',
      on(birch, plain.id),
      'its guard rests on another table, and may sign by the leases there',
    ],
  ])('nobody while a node %s', (_, report, told) => {
    const reports = { ...all(copy.id), [birch]: report };
    expect(why({ reports })).toBe(`birch (${birch}) is not known to rest on this table: ${told}.`);
    const without = [
      { validator: v, node: birch, statement: 'It was terminated.', by: 'me', atMs: 1 },
    ];
    expect(why({ reports, adoption: adoption({ without }) })).toBe(null);
    for (const other of [{ node: cedar }, { validator: 'hub-2' as typeof v }]) {
      expect(
        why({
          reports,
          adoption: adoption({ without: without.map((one) => ({ ...one, ...other })) }),
        }),
      ).not.toBe(null);
    }
  });
  test('instead of the recorded active too: only one that gives up its term here need not name the table', () => {
    const where = (report: PlacedReport | undefined, relinquishes: boolean) =>
      why({ reports: { ...all(copy.id), [amber]: report }, relinquishes });
    expect(where(on(amber), true)).toBe(null);
    for (const told of [
      where(on(amber), false),
      where(undefined, true),
      where(on(amber, plain.id), true),
    ]) {
      expect(told).toContain(`amber (${amber}) is not known to rest on this table`);
    }
  });
});

describe('a lease that was put back from a copy releases nobody', () => {
  const put = (of: Partial<PlacedReport>, node = birch): ReturnType<typeof checkTableIdentity> =>
    notHere({
      table: plain,
      reports: { ...all(plain.id), [node]: on(node, plain.id, of) },
      lease: leaseOf({ term: t(1) }),
    });
  test('while a node holds a term that it does not know', () => {
    expect(put({ armedTerm: t(2) })).toEqual({
      sentence: `birch (${birch}) held term 2, of which this lease knows nothing: the lease was put back from a copy.`,
      next: 'sudo systemctl restart baton-guard@hub-1   (on birch: its guard then gives that term up)',
    });
    expect(put({ armedTerm: t(1) })).toBe(null);
    expect(put({ armedTerm: t(2), relinquished: { term: t(2), watermark: null } })).toBe(null);
  });
  test('but for the recorded active, which is fenced before anybody is released', () => {
    expect(put({ armedTerm: t(2) }, amber)).toBe(null);
  });
  test('and the next term is above all that were seen, but for what nobody can have seen', () => {
    const seen = [
      on(amber, 'a', { floor: 3 }),
      undefined,
      on(birch, 'a', { rest: { table: 'a', term: 7 } }),
    ];
    expect(computeNextTerm(leaseOf(), seen)).toBe(8);
    expect(computeNextTerm(leaseOf({ term: t(9) }), seen)).toBe(10);
    expect(computeNextTerm(leaseOf(), [on(amber, 'a', { armedTerm: t(4) })])).toBe(5);
    expect(
      computeNextTerm(leaseOf(), [
        on(amber, 'a', { armedTerm: t(4), relinquished: { term: t(5), watermark: null } }),
      ]),
    ).toBe(6);
    expect(computeNextTerm(leaseOf(), [on(amber, 'a', { floor: 1_000_001 })])).toBe(1_000_002);
    expect(computeNextTerm(leaseOf(), [on(amber, 'a', { floor: 1_000_002 })])).toBe(2);
  });
});

describe('a report that has fallen', () => {
  const [me, sent] = ['a'.repeat(32), steadyMs(0)];
  const seen = onReportRead(createWriterState(me), reportOf({ sequence: 7 }), sent);
  test.each([reportOf({ sequence: 6 }), undefined])(
    'is that of a copy, for a guard that still waits too',
    (found) => {
      expect(onRefused(seen, found, sent)).toMatchObject({
        mode: 'displaced',
        tableRolledBack: true,
      });
    },
  );
  test('and one that rises is that of another guard', () => {
    expect(onRefused(seen, reportOf({ sequence: 8 }), sent)).toMatchObject({
      mode: 'new',
      tableRolledBack: false,
    });
    expect(onRefused({ ...seen, mode: 'writer' }, reportOf({ sequence: 7 }), sent)).toMatchObject({
      mode: 'displaced',
      tableRolledBack: false,
    });
  });
});

test('time proves nothing of a guard that does not read this table, or when nobody can tell', () => {
  expect(checkLapseAllowed(on(amber), plain)).toBe(null);
  expect(checkLapseAllowed(on(amber, copy.id), copy)).toBe(null);
  for (const report of [undefined, on(amber), on(amber, plain.id)]) {
    expect(checkLapseAllowed(report, copy)).toContain('restored or replaced');
  }
  expect(checkLapseAllowed(on(amber), null)).toContain('does not tell');
});

describe('a guard that starts gives up', () => {
  const of = (more: Partial<Parameters<typeof findAbandonedTerm>[0]>): number =>
    findAbandonedTerm({
      node: amber,
      moved: false,
      highestTermSeen: 1,
      report: reportOf(),
      lease: leaseOf(),
      ...more,
    });
  test('nothing where it rested before', () => {
    expect(of({})).toBe(0);
    expect(of({ lease: undefined, highestTermSeen: 9 })).toBe(0);
  });
  test('all that it was given in another table', () => {
    expect(of({ moved: true })).toBe(1);
    expect(of({ moved: true, lease: leaseOf({ term: t(4) }) })).toBe(4);
    expect(of({ moved: true, lease: leaseOf({ term: t(4), holder: birch }) })).toBe(1);
    expect(of({ moved: true, report: undefined, lease: leaseOf({ holder: birch }) })).toBe(0);
    expect(of({ moved: true, report: undefined, lease: undefined })).toBe(0);
  });
  test('all that it was given, when the lease is older than a term that it has seen', () => {
    expect(of({ highestTermSeen: 2, report: reportOf({ armedTerm: t(2) }) })).toBe(2);
  });
});
