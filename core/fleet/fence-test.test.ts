import { describe, expect, test } from 'vitest';
import { amber, birch, makeConfig, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeInspectOutput } from '../../test/support/power/remote-power.ts';
import {
  listFailedFences,
  fenceTestRecord,
  fenceTotals,
  checkInspectOutput,
  neverHours,
  buildFenceTestRecord,
  describeFences,
  untestedHours,
  listRequiredFences,
  type FenceTestCode,
  type FenceTestRecord,
} from './fence-test.ts';

const hourMs = 3_600_000;
const config = makeConfig();
const required = listRequiredFences(config);
const id = '0a1b2c3d4e5f6071';
/** The record of a test at this hour, with these failures. */
const recordAt = (
  hour: number,
  failed: Readonly<Record<string, FenceTestCode>> = {},
  before?: FenceTestRecord,
  chosen = required,
): FenceTestRecord =>
  buildFenceTestRecord({
    validator: v,
    id,
    by: 'the schedule',
    atMs: hour * hourMs,
    required,
    tested: chosen.map((fence) => ({
      ...fence,
      code: failed[`${fence.node} ${fence.kind}`] ?? 'works',
      how: 'So.',
    })),
    before,
  });
const bad = { [`${birch} powered-off`]: 'PowerUnreachable' } as const;

describe('the required fences', () => {
  test('are all fences that act on a machine', () => {
    expect(required).toEqual([
      { node: amber, kind: 'stopped' },
      { node: amber, kind: 'powered-off' },
      { node: birch, kind: 'stopped' },
      { node: birch, kind: 'powered-off' },
    ]);
  });
  test('are only those that the policy accepts, and power only if it is configured', () => {
    const some = makeConfig((item) => {
      item['policy'] = { approvers: ['role/approver'], evidence: ['relinquished', 'powered-off'] };
      (item['nodes'] as Record<string, unknown>[])[1] = {
        ...(item['nodes'] as Record<string, unknown>[])[1],
        power: false,
      };
    });
    expect(listRequiredFences(some)).toEqual([{ node: amber, kind: 'powered-off' }]);
  });
});

describe('the output of the document inspect', () => {
  const codeFor = (output: unknown) =>
    checkInspectOutput({ validator: v, nonce: 'n', output }).code;
  test.each([
    ['works', makeInspectOutput()],
    ['works', makeInspectOutput({ unitLoad: 'masked', more: 1 })],
    ['UnitMissing', makeInspectOutput({ unitLoad: 'notfound' })],
    ['CommandUnusable', makeInspectOutput({ nonce: 'm' })],
    ['CommandUnusable', makeInspectOutput({ validator: 'hub-2' })],
    ['CommandUnusable', makeInspectOutput({ baton: 'fence' })],
    ['CommandUnusable', { ...makeInspectOutput(), ok: false }],
    ['CommandUnusable', undefined],
  ])('%s', (code, output) => {
    expect(codeFor(output)).toBe(code);
  });
});

describe('the stored record', () => {
  test("keeps the time of a fence's last success through failed tests", () => {
    const record = recordAt(30, bad, recordAt(5));
    expect(fenceTestRecord.parse(record)).toEqual(record);
    expect(record.results.map(({ workedAtMs }) => (workedAtMs ?? 0) / hourMs)).toEqual([
      30, 30, 30, 5,
    ]);
    expect(recordAt(1, bad).results[3]).toEqual({
      node: birch,
      kind: 'powered-off',
      code: 'PowerUnreachable',
      how: 'So.',
      atMs: hourMs,
    });
  });
  test('keeps fences that were not tested this time, and drops those that are no longer required', () => {
    const only = required.filter(({ node }) => node === amber);
    expect(recordAt(9, {}, recordAt(5), only).results.map(({ atMs }) => atMs / hourMs)).toEqual([
      9, 9, 5, 5,
    ]);
    expect(recordAt(9, {}, undefined, only).results).toHaveLength(2);
    const gone = {
      ...recordAt(5),
      results: [{ ...recordAt(5).results[0], node: 'i-0dead000000000001' }],
    } as FenceTestRecord;
    expect(recordAt(9, {}, gone, []).results).toEqual([]);
  });
});

describe('the age of the last success', () => {
  test.each<[string, FenceTestRecord | undefined, number, number]>([
    ['today', recordAt(0), 1, 1],
    ['to the hour', recordAt(0), 1.99, 1],
    ['of the oldest', recordAt(20, bad, recordAt(5)), 30, 25],
    ['of one that never worked', recordAt(20, bad), 21, neverHours],
    ['of none', undefined, 1, neverHours],
    ['ahead of this clock', recordAt(5), 1, 0],
  ])('%s', (_, record, hour, hours) => {
    expect(untestedHours(required, record, hour * hourMs)).toBe(hours);
  });
  test('for the fleet is the oldest, and each failed fence counts', () => {
    expect(fenceTotals([], 0)).toEqual({ failed: 0, ageHours: 0 });
    const all = [recordAt(10), recordAt(20, bad, recordAt(5)), recordAt(9)].map((record) => ({
      config,
      record,
    }));
    expect(fenceTotals(all, 30 * hourMs)).toEqual({ failed: 1, ageHours: 25 });
    expect(fenceTotals([...all, { config, record: undefined }], 30 * hourMs)).toEqual({
      failed: 1,
      ageHours: neverHours,
    });
  });
  test('a failed fence that is no longer required does not count', () => {
    expect(listFailedFences(required, recordAt(1, bad))).toHaveLength(1);
    expect(listFailedFences(required.slice(0, 2), recordAt(1, bad))).toEqual([]);
    expect(listFailedFences(required, undefined)).toEqual([]);
  });
});

test.each<[string, FenceTestRecord | undefined, number, boolean]>([
  [wording('3 h'), recordAt(0), 3, true],
  [wording('26 h'), recordAt(0), 26, false],
  [wording('birch', 'PowerUnreachable'), recordAt(0, bad), 3, false],
  [wording(), undefined, 3, false],
])('the summary of the last test (case %#)', (message, record, hour, ok) => {
  expect(describeFences({ config, record }, hour * hourMs)).toEqual({ ok, sentence: message });
});
test('a policy that relies only on guards and attestation has nothing to test', () => {
  const none = { ...config, policy: { ...config.policy, evidence: ['relinquished' as const] } };
  expect(describeFences({ config: none, record: undefined }, 0)).toEqual({
    ok: true,
    sentence: wording(),
  });
  expect(fenceTotals([{ config: none, record: undefined }], 0)).toEqual({ failed: 0, ageHours: 0 });
});

test('a fence fails its test if a stop could not be proven on that node', () => {
  const output = makeInspectOutput({ obstacle: 'the unit starts tmux' });
  expect(checkInspectOutput({ validator: v, nonce: 'n', output })).toEqual({
    code: 'CommandUnusable',
    how: expect.stringContaining('the unit starts tmux') as unknown,
  });
});

test('an untested fence is only as overdue as the enrolment is old', () => {
  const state = { config, record: undefined, enrolledMs: 10 * hourMs };
  expect(fenceTotals([state], 13 * hourMs).ageHours).toBe(3);
});

test("a fence does not get the result of another node's fence, or of another kind", () => {
  const record = recordAt(1, bad);
  expect(required.map((fence) => untestedHours([fence], record, 3 * hourMs))).toEqual([
    2,
    2,
    2,
    neverHours,
  ]);
  expect(required.map((fence) => listFailedFences([fence], record).length)).toEqual([0, 0, 0, 1]);
});
