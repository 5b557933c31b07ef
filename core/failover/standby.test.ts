import { expect, test } from 'vitest';
import { birch, makeConfig, makeReport } from '../../test/support/core.ts';
import { appendProtocols } from '../guard/builds.ts';
import { digestSettings } from '../guard/settings-digest.ts';
import { checkStandby, explainNotReady } from './standby.ts';

type Candidate = Parameters<typeof checkStandby>[0];
const makeCandidate = (change: Partial<Candidate>): Candidate => ({
  config: makeConfig(),
  node: birch,
  report: makeReport({ node: birch }),
  head: 100,
  build: undefined,
  ...change,
});

test.each([
  ['Drained', 'drain', 'not drained'],
  ['MachineFull', 'capacity', 'a free place'],
] as const)('nothing else is checked on a machine that is %s', (code, gate, required) => {
  const unavailable = { code, reason: 'it takes none', next: 'baton status' };
  expect(checkStandby(makeCandidate({ unavailable }))).toEqual([
    { gate, required, seen: 'it takes none', why: 'it takes none' },
  ]);
});

test.each([
  [98, 'at 98', 'it has not got past height 98, where the holder stopped signing'],
  [99, 'at 99', null],
  [null, 'at ?', null],
])('a standby at height %s is compared with where the holder stopped', (height, seen, why) => {
  const obstacle = { kind: 'outage', height: 98 } as const;
  const checks = checkStandby(makeCandidate({ report: makeReport({ height }), obstacle }));
  expect(checks).toContainEqual({ gate: 'progress', seen, required: 'past 98', why });
});

test('another outage policy blocks only a planned move', () => {
  const { chain, custody } = makeConfig();
  const digest = digestSettings({
    chain,
    custody,
    onControlPlaneLoss: 'hold',
    keyId: 'alias/baton',
  });
  const candidate = makeCandidate({ report: makeReport({ build: appendProtocols('b1', digest) }) });
  const why =
    "its guard's file differs from the stack in onControlPlaneLoss (correct /etc/baton/hub-1.json on that node and restart its guard)";
  expect(explainNotReady(candidate)).toBeNull();
  expect(checkStandby({ ...candidate, isPlanned: true })).toContainEqual({
    gate: 'distress',
    seen: why,
    required: 'none',
    why,
  });
});
