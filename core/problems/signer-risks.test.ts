import { describe, expect, test } from 'vitest';
import { makeSnapshot, nowMs, states, type SnapshotOverrides } from '../../test/support/console.ts';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  run,
} from '../../test/support/core.ts';
import { selectCounted } from '../alerts/survey-totals.ts';
import { trackProblems } from '../alerts/track.ts';
import { buildValidatorStatus } from '../view/status.ts';

type Role = 'holder' | 'standby' | 'member';

const pause = { by: robin, reason: 'Upgrade', atMs: nowMs };
const moving = { lease: fencing(), running: [run('one')] };
const members = { config: { ...makeConfig(), custody: 'gate' as const }, lease: undefined };

/** The nodes for which the risk is shown, counted and due to be sent. */
const findRisk = (role: Role, distress: string, change: SnapshotOverrides) => {
  const reports = {
    [amber]: makeReport(role === 'holder' ? { distress } : {}),
    [birch]: makeReport({ node: birch, signing: false, ...(role !== 'holder' && { distress }) }),
  };
  const snapshot = makeSnapshot({ reports, ...change, ...(role === 'member' && members) });
  const { problems, remarks } = buildValidatorStatus(snapshot);
  const { current } = trackProblems([], problems, {
    isSigning: true,
    outagePage: undefined,
    nowMs,
  });
  return [
    remarks.slice(0, 1),
    selectCounted(problems, 'NeedsPerson'),
    current.map(({ problem }) => problem),
  ].map((list) => list.find(({ code }) => code === 'TwoSignersRisk')?.node);
};
const none = [undefined, undefined, undefined];

const unasked = ['KeysPresent', 'IdentityUnasked', 'ValidatorUnasked', 'KeysUnasked'];
const risks: Readonly<Record<Role, readonly string[]>> = {
  holder: ['OwnKey', 'NodeCloned', ...unasked],
  standby: ['OwnKey', 'NodeCloned', ...unasked],
  member: ['OwnKey', 'NodeCloned', 'ArbiterWentBack'],
};

describe.each<[string, SnapshotOverrides]>([
  ['no maintenance', {}],
  ['a pause', { pause }],
  ['a pause with an end', { pause: { ...pause, untilMs: nowMs + 60_000 } }],
  ['a drain', { drains: { [amber]: 'draining', [birch]: 'drained' } }],
  ['a quarantine', { quarantined: [birch] }],
  ['an open breaker', { frozen: { open: [], last: 1, sentence: 'Frozen.' } }],
  ['a move', moving],
  ['a pending request', { open: states['approval']?.('hub-1').open }],
  ['an outage in a pause', { pause, verdict: 'failing' }],
  ['a lockout', { pause, lease: fencing(), claimRunning: false, verdict: 'failing' }],
  ['a stop of the guards', { pause, silent: [amber, birch] }],
  ['a restore of the table', { restored: true }],
])('during %s', (_, change) => {
  test.each(['holder', 'standby', 'member'] as const)(
    'a %s that risks two signers pages',
    (role) => {
      const name = role === 'holder' ? 'amber' : 'birch';
      for (const code of risks[role]) {
        expect([code, ...findRisk(role, `${code}: x`, change)]).toEqual([code, name, name, name]);
      }
    },
  );

  test.each(['ValidatorDown', 'PlannedRestart', 'StartRefused', 'NotHandedOver', 'Later'])(
    '%s is no such risk',
    (code) => {
      expect(findRisk('holder', `${code}: x`, change)).toEqual(none);
      expect(findRisk('standby', `${code}: x`, change)).toEqual(none);
    },
  );
});

test.each<[string, Role, string, SnapshotOverrides, boolean]>([
  ['a validator without a lease yet', 'holder', 'OwnKey', { lease: undefined, pause }, false],
  ['a holder that waits for its start', 'holder', 'StoppedWithKeys', { pause }, false],
  ['the target of a move', 'standby', 'StoppedWithKeys', moving, false],
  ['a standby with a copy of the keys', 'standby', 'StoppedWithKeys', { pause }, true],
])('%s', (_, role, code, change, isRisk) => {
  expect(findRisk(role, `${code}: x`, change)).toEqual(isRisk ? ['birch', 'birch', 'birch'] : none);
});

test.each([
  [{}, 'baton switchover hub-1 --to birch'],
  [{ running: [run('one')] }, null],
  [
    { drains: { [amber]: 'draining', [birch]: 'draining' } },
    'baton drain birch --undo && baton switchover hub-1 --to birch',
  ],
])('a standby that signs is advised no move that would be refused: %j', (change, command) => {
  const reports = {
    [amber]: makeReport({ distress: 'SessionKeysMissing: x' }),
    [birch]: makeReport({ node: birch, signing: false, distress: 'KeysActive: x' }),
  };
  const lease = makeLease({ phase: 'RELEASED' });
  const snapshot = makeSnapshot({ reports, lease, running: [], ...change });
  const { remarks } = buildValidatorStatus(snapshot);
  expect(remarks.find(({ code }) => code === 'StandbySigning')?.command).toBe(command);
});
