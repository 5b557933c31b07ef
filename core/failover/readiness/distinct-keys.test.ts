import { expect, test } from 'vitest';
import { makeSnapshot, nowMs } from '../../../test/support/console.ts';
import { amber, birch, makeConfig, makeReport, robin } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { appendProtocols } from '../../guard/builds.ts';
import type { NodeReport } from '../../safety/report.ts';
import { toValidatorState } from '../../problems/nodes.ts';
import type { ValidatorSnapshot } from '../../problems/snapshot.ts';
import { buildValidatorStatus } from '../../view/status.ts';
import { getReadiness, moveKinds } from './standby.ts';
import { listObstacles, needsDetails } from '../../drain/obstacles.ts';
import { maySignThere } from '../fencing/neighbours.ts';

const config = { ...makeConfig(), chain: { kind: 'polkadot', mode: 'distinct-keys' } };
const build = appendProtocols('b1');

const standbys = {
  unregistered: {},
  queued: { distress: 'KeysPending: in 3 h' },
  active: { distress: 'KeysActive: x' },
  stopped: { distress: 'StoppedWithKeys: x', synced: false, height: null },
  incomplete: { distress: 'SessionKeysMissing: x' },
} satisfies Record<string, Partial<NodeReport>>;
type Standby = keyof typeof standbys;

const observe = (standby: Standby, holder: Partial<NodeReport> = {}): ValidatorSnapshot => {
  const snapshot = makeSnapshot({ config });
  const reports = {
    [amber]: makeReport({ ...snapshot.reports[amber], build, ...holder }),
    [birch]: makeReport({ ...snapshot.reports[birch], build, ...standbys[standby] }),
  };
  return { ...snapshot, reports };
};

test.each<[Standby, string[], string]>([
  ['unregistered', ['none'], 'note'],
  ['queued', ['none'], 'note'],
  ['active', ['outage', 'manual', 'planned', 'none'], 'act'],
  ['stopped', ['outage', 'manual', 'none'], 'act'],
  ['incomplete', [], 'look'],
])('a standby that is %s is ready for %j, at the level %s', (standby, moves, level) => {
  const snapshot = observe(standby);
  const state = toValidatorState(snapshot, config);
  const ready = (['outage', 'manual', 'planned', 'none'] as const).filter(
    (move) => getReadiness(state, birch, moveKinds[move]).reason === null,
  );
  expect([ready, buildValidatorStatus(snapshot).level]).toEqual([moves, level]);
});

test.each([
  ['StoppedWithKeys: x', true],
  ['RecordLost: x', true],
  ['ValidatorDown: x', false],
])('a stopped holder that reports %s may get a new term: %s', (distress, isReady) => {
  const holder = { distress, signing: false, synced: false, height: null };
  const state = toValidatorState(observe('unregistered', holder), config);
  expect(getReadiness(state, amber, moveKinds.outage).reason === null).toBe(isReady);
});

test('a refusal says when the move will be possible', () => {
  expect(buildValidatorStatus(observe('queued')).couldMove.reason).toEqual(wording('3 h'));
});

test.each([null, 'SessionKeysMissing: x'])(
  'status names a standby that signs, even during a pause, if the holder reports %s',
  (distress) => {
    const pause = { by: robin, reason: 'Maintenance.', atMs: nowMs };
    const snapshot = { ...observe('active', { distress }), pause };
    expect(buildValidatorStatus(snapshot).remarks[0]).toMatchObject({
      level: 'act',
      text: wording('birch'),
      command: 'baton switchover hub-1 --to birch',
    });
  },
);

test.each<[Standby, boolean, boolean]>([
  ['unregistered', false, false],
  ['queued', false, false],
  ['active', false, true],
  ['stopped', false, true],
  ['incomplete', true, false],
])('the survey of a standby that is %s: not ready %s, pages %s', (standby, notReady, pages) => {
  const { problems } = buildValidatorStatus(observe(standby));
  expect([
    problems.some(({ code }) => code === 'StandbyNotReady'),
    problems.some(({ severity }) => severity === 'critical'),
  ]).toEqual([notReady, pages]);
});

test.each<[Standby, boolean]>([
  ['unregistered', false],
  ['active', true],
])('a drain or a power cut of a standby that is %s stops a signer: %s', (standby, signs) => {
  const { lease, reports } = observe(standby);
  const drain = { kind: 'drain' as const, machines: [{ id: birch, name: 'birch' }] };
  const tenant = { config, lease, isPrepared: false };
  const tenants = [{ ...tenant, ...(needsDetails(drain, tenant) && { reports }) }];
  const facts = { tenants, others: [], unreadable: [], restoredTable: null };
  expect(listObstacles(facts, { drain, excluded: {} })).toMatchObject(
    signs ? [{ code: 'StillHolds' }] : [],
  );
  expect(maySignThere({ ...tenant, node: birch, report: reports[birch], verdict: 'healthy' })).toBe(
    signs,
  );
});
