import { expect, test } from 'vitest';
import { makeSnapshot, nowMs, type SnapshotOverrides } from '../../test/support/console.ts';
import { amber, birch, fencing, makeLease, makeReport, t, v } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { NodeReport } from '../safety/report.ts';
import { buildNodeViews, type NodeView } from './nodes.ts';

const build = (change: SnapshotOverrides) => buildNodeViews(makeSnapshot(change));
const withAmber = (report: Partial<NodeReport>) => ({ reports: { [amber]: makeReport(report) } });
const signing = wording('100', 'b1');

test('shows each node with its role and its report', () => {
  expect(build({ ...withAmber({}), quarantined: [birch] })).toEqual([
    {
      name: 'amber',
      id: amber,
      holder: true,
      quarantined: false,
      drain: null,
      guard: 'alive',
      current: makeReport(),
      text: wording(signing, '1 min 2 s'),
      notReady: null,
    },
    {
      name: 'birch',
      id: birch,
      holder: false,
      quarantined: true,
      drain: null,
      guard: 'never reported',
      current: null,
      text: wording(),
      notReady: wording(),
    },
  ]);
});

test('shows no node without a configuration', () => {
  expect(build({ config: undefined })).toEqual([]);
});

const silence = { validator: v, node: amber, sequence: 7 };
const movedOn = makeLease({ holder: birch, term: t(2) });
const seen = { sequence: 7, seenMs: nowMs - 20_000, afterMs: nowMs - 21_000 };
const unchanged = { notes: [{ atMs: nowMs, nodes: { [amber]: seen } }] };

test.each<[string, NodeView['guard'], SnapshotOverrides]>([
  [wording('20 s'), 'silent', unchanged],
  [wording(), 'silent', { silence }],
  [wording(), 'unknown', { notes: [] }],
  [wording(), 'unknown', { lease: movedOn }],
  [wording(), 'unknown', { lease: fencing({ phase: 'FENCED' }) }],
])('a report is out of date (case %#)', (reason, guard, change) => {
  expect(build(change)[0]).toMatchObject({
    guard,
    current: null,
    text: wording(reason, signing),
  });
});

test.each<[string, SnapshotOverrides]>([
  [
    'a node that does not sign reports less often',
    { ...unchanged, ...withAmber({ signing: false }) },
  ],
  ['an active-active member reports less often', { ...unchanged, lease: undefined }],
  ['the fence is not proven yet', { lease: fencing() }],
  ['a fenced node has closed its gate', { lease: movedOn, ...withAmber({ signing: false }) }],
  ['a fenced node has seen the new term', { lease: movedOn, ...withAmber({ floor: 2 }) }],
  ['the guard has reported since its silence', { silence: { ...silence, sequence: 6 } }],
  ['the silent holder is a standby now', { silence, lease: makeLease({ holder: birch }) }],
])('a report is current if %s', (_, change) => {
  expect(build(change)[0]?.guard).toBe('alive');
});

test('a standby is not ready while its machine is being drained', () => {
  expect(build({ drains: { [birch]: 'draining' } })[1]).toMatchObject({
    drain: 'draining',
    notReady: wording(),
  });
});

test("a standby is not ready if its build does not work with the holder's", () => {
  const standby = makeReport({ node: birch, signing: false });
  const holder = makeReport({ build: 'b9 (protocols 8-9)' });
  expect(build({ reports: { [amber]: holder, [birch]: standby } })[1]?.notReady).toEqual(
    wording('b1', 'b9 (protocols 8-9)'),
  );
  expect(build({ reports: { [birch]: standby } })[1]?.notReady).toBeNull();
});

test('shows an order that is under way, also for the holder', () => {
  const pendingOrders = {
    [amber]: { validator: v, purpose: 'fence', dueMs: nowMs },
    [birch]: { validator: v, purpose: 'command', dueMs: nowMs },
  } as const;
  expect(build({ pendingOrders }).map(({ text, notReady }) => [text, notReady])).toMatchSnapshot();
});
