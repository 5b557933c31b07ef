import { expect, test } from 'vitest';
import { byWatch, makeAssessInput } from '../../../test/support/assess.ts';
import { amber, birch, fencing, makeConfig, proof, run, t } from '../../../test/support/core.ts';
import { epochMs } from '../../safety/time.ts';
import type { AssessInput } from './assess-input.ts';
import { getLimitEndMs } from './validator-limits.ts';
import type { Attempt } from '../attempts.ts';
import {
  findUnsettledMove,
  getVerifyLimitMs,
  listUnsettledMoves,
  needsSettling,
  planSettlement,
} from './unsettled.ts';

const reinstated = fencing({ phase: 'RELEASED', holder: birch });
const released = { ...reinstated, evidence: proof({ atMs: 1_000 }) };
const begun = (execution: string): Attempt => ({
  execution: run(execution),
  startedMs: 0,
  askedBy: 'watch',
  reason: 'Failing.',
});
const ended = (execution: string, name: string): Attempt => ({
  ...begun(execution),
  end: { name, atMs: 2_000, what: '', next: '', answeredBy: [], downMs: null },
});

test('a move is unsettled if it released the key after a proof', () => {
  expect(findUnsettledMove(released)).toEqual({ execution: 'one', atMs: 1_000 });
  expect(findUnsettledMove(reinstated)).toBeUndefined();
  expect(findUnsettledMove({ ...released, phase: 'HELD' })).toBeUndefined();
});

test('each execution counts as one unsettled move, unless it has settled since', () => {
  const gaveUpOn = (execution: string, atMs: number): Attempt => ({
    ...begun('later'),
    move: { basis: 'b', to: amber, lowersFloor: false, unsettled: { execution, atMs } },
  });
  const attempts = [
    begun('refused'),
    gaveUpOn('one', 900),
    gaveUpOn('two', 800),
    gaveUpOn('settled', 700),
  ];
  const history = ['old', 'settled'].map((execution) => ({ execution, atMs: 750 }));
  expect(listUnsettledMoves({ history, attempts }, released)).toEqual([
    { execution: 'one', atMs: 1_000 },
    { execution: 'two', atMs: 800 },
  ]);
  expect(listUnsettledMoves({ history, attempts: [] }, reinstated)).toEqual([]);
});

test.each([
  [120_000, undefined, 120_000],
  [120_000, { kind: 'consensus' }, 120_000],
  [120_000, { kind: 'eip3076', slotsPerEpoch: 32 }, 1_800_000],
  [3_600_000, { kind: 'eip3076', slotsPerEpoch: 32 }, 3_600_000],
] as const)(
  'with a deadline of %i ms and duties %j, Verify waits %i ms',
  (verifyDeadlineMs, duty, limitMs) => {
    expect(getVerifyLimitMs(makeConfig({ timing: { verifyDeadlineMs } }), duty)).toBe(limitMs);
  },
);

test.each<[string, Partial<AssessInput>, boolean]>([
  ['the holder has had as long as Verify gives it', {}, true],
  ['the holder still has time', { nowMs: epochMs(120_999) }, false],
  ['the end of its execution is not recorded', { attempts: [begun('one')] }, true],
  [
    'its execution was stopped',
    { attempts: [ended('two', 'NotSigning'), ended('one', 'Aborted')] },
    true,
  ],
  ['its execution ran out of nodes', { attempts: [ended('one', 'NotSigning')] }, false],
])('whether the next execution moves onward if %s', (_, change, isDue) => {
  const input = makeAssessInput({ nowMs: epochMs(121_000), ...change });
  expect(getLimitEndMs({ ...input, lease: released }, input.nowMs) <= input.nowMs).toBe(isDue);
});

const requesting = (change: Partial<AssessInput['request']>) => ({
  request: { ...byWatch, ...change },
});

test.each<[string, Partial<AssessInput>, boolean]>([
  ['the new holder signs', {}, true],
  ['the request names that holder', requesting({ to: birch }), true],
  ['the term is settled', { lease: { ...released, phase: 'HELD' } }, false],
  ['the new holder misses duties', { verdict: 'suspect' }, false],
  ['its execution still runs', { claimRunning: true }, false],
  ['the fleet is frozen', { frozen: { open: [], last: 1, sentence: 'Frozen.' } }, false],
  ['the request is a switchover', requesting({ kind: 'switchover' }), false],
  ['the request names another node', requesting({ to: amber }), false],
  ['the request lowers the watermark', requesting({ lowerFloor: true }), false],
  ['the request moves onward', requesting({ onward: { first: amber, tried: [birch] } }), false],
])('whether a failover only settles the term if %s', (_, change, isNeeded) => {
  const input = makeAssessInput({ verdict: 'healthy', ...change });
  expect(needsSettling(input, change.lease ?? released)).toBe(isNeeded);
});

test('a settlement rejoins the fenced node only if it is still in quarantine', () => {
  const config = makeConfig({ timing: { quarantineMs: 2_001 } });
  const input = makeAssessInput({ config, quarantined: [amber] });
  const settlement = {
    term: t(2),
    claim: 'one',
    holder: birch,
    oldHolder: null,
    quarantineSeconds: 3,
  };
  expect(planSettlement(input, released)).toEqual({ ...settlement, oldHolder: amber });
  expect(planSettlement({ ...input, quarantined: [] }, released)).toEqual(settlement);
  expect(planSettlement(input, reinstated)).toEqual(settlement);
});
