import { expect, test } from 'vitest';
import { makeAssessInput } from '../../../test/support/assess.ts';
import { amber, birch, makeConfig, makeReport } from '../../../test/support/core.ts';
import { appendProtocols } from '../../guard/builds.ts';
import { digestSettings } from '../../guard/settings-digest.ts';
import type { NodeReport } from '../../safety/report.ts';
import { estimateHead, getReadiness, moveKinds, type StandbyFacts } from './standby.ts';

type Change = Partial<StandbyFacts>;

const reporting = (change: Partial<NodeReport>): Change => ({
  reports: { [amber]: makeReport(), [birch]: makeReport({ node: birch, ...change }) },
});
const configured = (change: Partial<Parameters<typeof digestSettings>[0]>): Change => {
  const { chain, custody, policy } = makeConfig();
  const { onControlPlaneLoss } = policy;
  const digest = digestSettings({
    chain,
    custody,
    onControlPlaneLoss,
    keyId: 'alias/baton',
    ...change,
  });
  return reporting({ build: appendProtocols('b1', digest) });
};
const listFailed = (change: Change, move: keyof typeof moveKinds, node = birch): string[] => {
  const { preconditions, reason } = getReadiness(makeAssessInput(change), node, moveKinds[move]);
  const failed = preconditions.filter(({ why }) => why !== null);
  expect(reason === null).toBe(failed.length === 0);
  return failed.map(({ gate }) => gate);
};
const recordLost = { distress: 'RecordLost: it is gone.' };

test.each<[string, Change, string[]]>([
  ['is healthy', {}, []],
  ['has never reported', { reports: {} }, ['reported']],
  ['is silent', { silent: [birch] }, ['alive']],
  ['is quarantined', { quarantined: [birch] }, ['quarantine']],
  ['got a request that no guard can sign', reporting({ distress: 'RequestUnsupported: 11.' }), []],
  ['has lost its record', reporting(recordLost), ['distress']],
  [
    'names another key',
    configured({ chain: { ...makeConfig().chain, publicKey: 'old' } }),
    ['distress'],
  ],
  ['is not synced', reporting({ synced: false }), ['synced']],
  ['has no height', reporting({ height: null }), ['height']],
  ['is five blocks behind', { head: 105 }, []],
  ['is six blocks behind', { head: 106 }, ['lag']],
  ['is behind an unknown head', { ...reporting({ height: 0 }), head: null }, []],
  ['stands where the holder stopped', { obstacle: { kind: 'outage', height: 100 } }, ['progress']],
  ['has passed that height', { obstacle: { kind: 'outage', height: 99 } }, []],
  ['is short of disk', reporting({ diskFreeBytes: 999_999_999 }), ['disk']],
  ['has just enough disk', reporting({ diskFreeBytes: 1_000_000_000 }), []],
  ['reports no disk', reporting({ diskFreeBytes: null }), []],
  ['is drained and silent', { drains: { [birch]: 'drained' }, silent: [birch] }, ['drain']],
  ['is full', { loads: { [birch]: { held: 1, capacity: 1 } } }, ['capacity']],
])('for every move, a standby that %s', (_, change, failed) => {
  for (const move of ['outage', 'manual', 'planned'] as const)
    expect(listFailed(change, move)).toEqual(failed);
});

test.each<[string, Change, string[]]>([
  ['a drain in progress', { drains: { [birch]: 'draining' } }, ['manual', 'planned']],
  ['another outage policy', configured({ onControlPlaneLoss: 'hold' }), ['planned']],
  ['another protocol', reporting({ build: 'b2 (protocols 2-3)' }), ['outage', 'manual']],
])('%s blocks only some moves', (_, change, blocked) => {
  const moves = ['outage', 'manual', 'planned'] as const;
  expect(moves.filter((move) => listFailed(change, move).length > 0)).toEqual(blocked);
});

test("a holder's lost record and quarantine are faults, but no obstacle to its next term", () => {
  const change = { reports: { [amber]: makeReport(recordLost) }, quarantined: [amber] };
  expect(listFailed(change, 'none', amber)).toEqual(['quarantine', 'distress']);
  expect(listFailed(change, 'outage', amber)).toEqual([]);
});

const explain = (change: Change) =>
  getReadiness(makeAssessInput(change), birch, moveKinds.outage).reason;

test("a guard's message becomes a reason that fits into a sentence", () => {
  expect(explain(reporting(recordLost))).toMatch(/RecordLost: it is gone$/);
});

test.each<Change>([{ silent: [birch] }, { quarantined: [birch] }])(
  'an old report is not given as the reason (%#)',
  (change) => {
    expect(explain({ ...change, silent: [birch], head: 164 })).toBe(explain(change));
  },
);

test('a node without a height is told where its address is set', () => {
  expect(explain(reporting({ synced: false, height: null }))).toContain('/etc/baton/hub-1.json');
});

test.each<[string, Change, number | null]>([
  ["a dead holder's height counts", { ...reporting({ height: 7 }), silent: [amber] }, 100],
  ["a silent standby's does not", { ...reporting({ height: 900 }), silent: [birch] }, 100],
  ['no report gives none', { reports: {} }, null],
])('the estimated head: %s', (_, change, head) => {
  expect(estimateHead(makeAssessInput(change), undefined)).toBe(head);
});
