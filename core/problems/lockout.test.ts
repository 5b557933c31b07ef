import { describe, expect, test } from 'vitest';
import { makeSnapshot, nowMs, type SnapshotOverrides } from '../../test/support/console.ts';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeReport,
  proof,
  robin,
  t,
  withOneNode,
} from '../../test/support/core.ts';
import { encodeTakeoverWait } from '../guard/takeover-wait.ts';
import { endClaim } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { durationMs, type DurationMs } from '../safety/time.ts';
import { buildValidatorStatus, type ValidatorStatus } from '../view/status.ts';

const viewPaused = (change: SnapshotOverrides): ValidatorStatus => {
  const pause = { by: robin, reason: 'upkeep', atMs: nowMs };
  return buildValidatorStatus(makeSnapshot({ verdict: 'failing', pause, ...change }));
};

const listPaging = ({ problems }: ValidatorStatus): string[] =>
  problems
    .filter(({ severity, expectedUntilMs }) => severity === 'critical' && expectedUntilMs === null)
    .map(({ code }) => code);

const holder = (change: Partial<NodeReport>): SnapshotOverrides => ({
  reports: {
    [amber]: makeReport({ signing: false, ...change }),
    [birch]: makeReport({ node: birch, signing: false }),
  },
});
const waiting = (remainingMs: DurationMs | null): SnapshotOverrides => ({
  ...holder({ rival: encodeTakeoverWait('a'.repeat(32), { beat: 1, remainingMs }) }),
  silent: [amber],
});
const member = (distress: string): SnapshotOverrides => ({
  ...holder({ distress }),
  config: { ...makeConfig(), custody: 'gate' },
  lease: undefined,
});

const resume = 'baton resume hub-1';
const restart = 'sudo systemctl restart baton-guard@hub-1.service';

test.each<[string, SnapshotOverrides, string]>([
  ['an unproven guard', waiting(null), resume],
  [
    'an unproven guard on a halted chain',
    { ...waiting(null), verdict: 'halted' },
    `${resume} && baton failover hub-1`,
  ],
  ['an abandoned move', { lease: fencing(), claimRunning: false }, resume],
  [
    'an abandoned move, if every guard is silent',
    { lease: fencing(), claimRunning: false, silent: [amber, birch] },
    `sudo systemctl unmask baton-guard@hub-1.service && ${restart}`,
  ],
  ['a key that KMS refuses', holder({ distress: 'access is denied' }), resume],
  ['the same without a standby', { ...holder({ distress: 'denied' }), silent: [birch] }, restart],
  [
    'a term that was given up, if every guard is silent',
    { ...holder({ relinquished: { term: t(1), watermark: null } }), silent: [amber, birch] },
    `sudo systemctl unmask baton-guard@hub-1.service && ${restart}`,
  ],
  ['a wrong key', holder({ distress: 'KeyInvalid: x' }), 'baton doctor hub-1'],
  ['a refused Ethereum client', holder({ signing: true, distress: 'CallerRefused: x' }), resume],
  ['a failed call to Solana', holder({ distress: 'AdminCallFailed: x' }), resume],
  [
    'a watermark above a halted chain',
    { ...holder({ signing: true, distress: 'FloorHolds: x' }), verdict: 'halted' },
    `${resume} && baton lower-floor hub-1`,
  ],
  ['a void membership', member('TableReplaced: x'), 'baton gate add hub-1 amber'],
  ['a member without its key', member('access is denied'), restart],
  [
    'a malformed lease',
    { ...holder({}), lease: undefined, readErrors: { malformed: 'x', unreachable: false } },
    'baton doctor hub-1',
  ],
])('%s pages during a pause', (_, change, command) => {
  const status = viewPaused(change);
  expect(status.remarks[0]).toMatchObject({ level: 'act', command });
  expect(listPaging(status)).toEqual(['KeptDown']);
});

test.each<[string, SnapshotOverrides]>([
  ['a machine that is off', { silent: [amber] }],
  ['a stopped client', holder({ distress: 'ValidatorDown: x' })],
  ['a stopped member', member('ValidatorDown: x')],
  ['a starting client', holder({ distress: 'Starting: x' })],
  ['a stopped beacon node', holder({ synced: false, distress: 'no head' })],
  ['a guard whose wait will end', waiting(durationMs(9_000))],
  ['a copy of a guard that still reports', { ...waiting(null), silent: [] }],
  ['a copy of a node that still signs', { ...waiting(null), verdict: 'healthy' }],
  ['a running move', { lease: fencing() }],
  ['a retirement', { lease: fencing({ claim: endClaim }), claimRunning: false }],
])('%s does not', (_, change) => {
  expect(listPaging(viewPaused(change))).toEqual([]);
});

describe('a single node whose power Baton has cut', () => {
  const view = (powerOn: boolean, agoMs: number, change: SnapshotOverrides = {}) => {
    const config = makeConfig(withOneNode);
    const evidence = proof({ kind: 'powered-off', atMs: nowMs - agoMs });
    const snapshot = makeSnapshot({
      config: { ...config, policy: { ...config.policy, powerOn } },
      lease: fencing({ phase: 'FENCED', candidate: amber, evidence }),
      claimRunning: false,
      verdict: 'failing',
      silent: [amber],
      ...change,
    });
    return buildValidatorStatus(snapshot);
  };
  const pause = { by: robin, reason: 'upkeep', atMs: nowMs };

  test.each([
    ['is expected back at first', view(true, 5_000), true],
    ['needs an operator if it stays silent', view(true, 300_000), false],
    ['needs an operator without powerOn', view(false, 5_000), false],
    ['needs an operator during a pause', view(true, 5_000, { pause }), false],
  ])('%s, and pages', (_, status, isExpectedBack) => {
    expect(listPaging(status)).toEqual(['KeptDown']);
    expect(status.remarks[0]?.outlook !== undefined).toBe(isExpectedBack);
    expect(status.remarks[0]?.command).toContain(restart);
  });
});
