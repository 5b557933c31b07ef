import { describe, expect, test } from 'vitest';
import { amber, attempt, birch, makeReport, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { applyRaise, planRaise, type Arbiter } from './arbiter.ts';
import {
  bindToTable,
  memberAdmission,
  memberBinding,
  needsAdoption,
  checkSoleArbiter,
  checkMembership,
  type MemberTableStatus,
} from './member-table.ts';
import type { TableFacts } from './table-identity.ts';
import type { Watermark } from './watermark.ts';

const original: TableFacts = { id: 'original', restored: null };
const copy: TableFacts = { id: 'copy', restored: { from: null, atMs: 0 } };

test('stored admissions and bindings name their table', () => {
  const binding = { table: 'copy', voidVersion: 3 };
  expect(memberBinding.parse(binding)).toEqual(binding);
  expect(memberAdmission.safeParse({}).success).toBe(false);
});

test('only a move from another table voids the membership that the guard finds', () => {
  const binding = { table: 'copy', voidVersion: 2 };
  expect(bindToTable(copy, binding, 5)).toEqual(binding);
  expect(bindToTable(original, binding, 5)).toEqual({ table: 'original', voidVersion: 5 });
  expect(bindToTable(original, null, 5)).toEqual({ table: 'original', voidVersion: 0 });
});

test.each([
  [original, undefined, 3, null],
  [original, undefined, 2, wording()],
  [copy, { table: 'copy' }, 3, null],
  [copy, { table: 'other' }, 3, wording()],
  [copy, undefined, 3, wording()],
])(
  'checkMembership in %j with admission %j and version %i',
  (table, admission, version, reason) => {
    const binding = { table: table.id, voidVersion: 2 };
    expect(checkMembership({ table, binding, version, admission })).toEqual(reason);
  },
);

describe('the arbiter of a table', () => {
  const status = (
    table: TableFacts,
    {
      adoptedFor = [] as (typeof v)[],
      birchUses = table.id,
      voidNodes = [] as (typeof birch)[],
    } = {},
  ): MemberTableStatus => ({
    validator: v,
    nodes: [
      { id: amber, name: 'amber' },
      { id: birch, name: 'birch' },
    ],
    table,
    adoption: { table: table.id, validators: adoptedFor, without: [], by: 'kim', atMs: 0 },
    voidNodes,
    reports: {
      [amber]: makeReport({ rest: { table: table.id, term: 0 } }),
      [birch]: makeReport({ node: birch, rest: { table: birchUses, term: 0 } }),
    },
  });

  test('is the only one if the table was never replaced, or was adopted', () => {
    expect(checkSoleArbiter({ ...status(original), adoption: undefined })).toBe(null);
    expect(checkSoleArbiter(status(copy, { adoptedFor: [v] }))).toBe(null);
  });
  test.each([
    ['the table was restored', status(copy)],
    ['a node uses another table', status(original, { birchUses: 'other' })],
    ['a guard reports a void membership', status(original, { voidNodes: [birch] })],
  ])('needs adoption if %s', (_, stored) => {
    expect(needsAdoption(stored)).toBe(true);
    expect(checkSoleArbiter(stored)).toEqual({
      sentence: wording('hub-1'),
      next: 'baton adopt-table validators.yaml',
    });
  });
  test('is not the only one after adoption while a node is not known to use it', () => {
    const adopted = status(copy, { adoptedFor: [v] });
    const reports = { ...adopted.reports, [birch]: makeReport({ node: birch }) };
    expect(checkSoleArbiter({ ...adopted, reports })?.sentence).toContain('birch');
  });
});

describe('raising a restored arbiter', () => {
  const votes = (source: number, target: number): Watermark => ({
    kind: 'eip3076',
    slot: 0,
    source,
    target,
  });
  const item: Arbiter = {
    validator: v,
    lane: 'avote',
    phase: 'open',
    watermark: votes(5, 6),
    claimed: { content: 'a'.repeat(64), signature: 'QQ==', time: null, signer: amber },
    version: 7,
    attempt: attempt('claim'),
  };
  const plan = (stored: Arbiter | undefined, startingWatermark: Watermark) =>
    planRaise(stored, { startingWatermark, attempt: attempt('adopt') });

  test('lowers no part of its watermark, and drops the stored signature', () => {
    const raising = plan(item, votes(4, 9))!;
    expect(raising).toMatchObject({ validator: v, lane: 'avote' });
    expect(applyRaise(item, raising)).toEqual({
      outcome: 'done',
      earlier: false,
      item: { ...item, watermark: votes(5, 9), claimed: null, version: 8, attempt: 'adopt' },
    });
  });
  test('is not needed if it is missing, closed or high enough', () => {
    expect(plan(undefined, votes(8, 9))).toBe(null);
    expect(plan({ ...item, phase: 'closed' }, votes(8, 9))).toBe(null);
    expect(plan(item, votes(5, 6))).toBe(null);
  });
  test('is refused once it has changed', () => {
    const raising = plan(item, votes(8, 9))!;
    for (const stored of [
      undefined,
      { ...item, version: 8 },
      { ...item, phase: 'closed' as const },
    ]) {
      expect(applyRaise(stored, raising)).toEqual({ outcome: 'refused', found: stored });
    }
  });
});
