import { expect, test } from 'vitest';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  proof,
  run,
  t,
} from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import {
  allowsPowerOn,
  decidePowerOn,
  maxPowerOnTries,
  onPowerOnResult,
  type PowerCut,
  type PowerOnInput,
} from './power-on.ts';

const writer = 'a'.repeat(32);
const cut: PowerCut = { term: t(2), atMs: 0, writer, failures: 0, isClosed: false };
const moved: PowerOnInput = {
  node: amber,
  cut,
  lease: makeLease({ holder: birch, term: t(2) }),
  report: makeReport({ writer }),
  neighbours: [],
  fencedNext: [],
  signingElsewhere: [],
  cannotUseOff: [],
  hasUncontrolledSigner: false,
  isSuspended: false,
  nowMs: 20_000,
};
const fenced = fencing({ phase: 'FENCED', evidence: proof({ atMs: 15_000 }) });
const other = makeConfig({ id: 'hub-2' });
const beside = (lease: Lease | undefined): Partial<PowerOnInput> => ({
  neighbours: [{ node: amber, lease }],
});
const startedByOther = (isDone: boolean): Partial<PowerOnInput> => ({
  shared: {
    version: 3,
    sender: run('one'),
    atMs: 0,
    isAccepted: true,
    terms: [],
    start: { validator: other.id, atMs: 10_000, isDone },
  },
});
const failing = { fencedNext: ['hub-2', 'hub-3'] };
const start = { action: 'start' };
const wait = (reason: string) => ({ action: 'wait', reason });
const close = (reason: string) => ({ action: 'close', reason });
const neededOff = wait(wording('hub-1'));
const notMoved = wait(wording());
const reinstated = makeLease({ phase: 'RELEASED', term: t(3) });
const laterCut = { ...cut, atMs: 100_000 };
const unproven = { lease: fencing({ phase: 'FENCED' }), cut: laterCut };

test.each<[string, Partial<PowerOnInput>, object]>([
  ['the key has moved on', {}, start],
  ['its guard has never reported', { report: undefined }, start],
  ['the cut was stamped by a clock that is ahead', { cut: laterCut }, start],
  ['its own fence is still open', { lease: fencing(), nowMs: 1e9 }, neededOff],
  ['another node is being fenced', { lease: fencing({ holder: birch }) }, start],
  ['another node is fenced', { lease: { ...fenced, holder: birch } }, start],
  ['the key is about to move', { lease: fenced, nowMs: 44_999 }, notMoved],
  ['no standby has taken the key', { lease: fenced, nowMs: 45_000 }, start],
  [
    'without a stored proof, the wait counts from the cut',
    { ...unproven, nowMs: 129_999 },
    notMoved,
  ],
  ['that wait is over', { ...unproven, nowMs: 130_000 }, start],
  ['it has its term back', { lease: reinstated }, start],
  [
    'a neighbour is being fenced there',
    beside(fencing({ validator: other.id })),
    wait(wording('hub-2')),
  ],
  ['a neighbour is fenced there', beside(fenced), start],
  ['a neighbour is being fenced elsewhere', beside(fencing({ holder: birch })), start],
  ['a neighbour is not enrolled', beside(undefined), start],
  [
    'neighbours fail there, and have not taken their terms yet',
    { ...failing, cut: laterCut, nowMs: 219_999 },
    wait(wording('hub-2, hub-3')),
  ],
  ['their failovers have not begun after two minutes', { ...failing, nowMs: 120_000 }, start],
  ['a neighbour there has missed no duty', beside(makeLease()), start],
  [
    'a neighbour is powering it on',
    { ...startedByOther(false), nowMs: 39_999 },
    wait(wording('hub-2')),
  ],
  ['that neighbour has not succeeded', { ...startedByOther(false), nowMs: 40_000 }, start],
  [
    'the unfinished order to power it on is its own',
    { ...startedByOther(false), lease: { ...moved.lease, validator: other.id } },
    start,
  ],
  ['a neighbour has powered it on', startedByOther(true), close(wording('hub-2'))],
  [
    'something on it may sign without a guard',
    { hasUncontrolledSigner: true },
    wait(wording('baton doctor')),
  ],
  ['failovers are paused or frozen', { isSuspended: true }, wait(wording())],
  ['it is drained', { isDrained: true }, wait(wording())],
  ['it is not drained', { isDrained: false }, start],
  ['it is drained, but is still the holder', { isDrained: true, lease: reinstated }, start],
  ['an order has just failed', { cut: { ...cut, failures: 2 }, nowMs: 179_999 }, wait(wording())],
  ['the pause after a failure is over', { cut: { ...cut, failures: 2 }, nowMs: 180_000 }, start],
  [
    'an operator has started it since',
    { report: makeReport({ writer: 'b'.repeat(32) }) },
    close(wording()),
  ],
  ['its own fence cannot use the "off"', { lease: fencing(), cannotUseOff: ['hub-1'] }, start],
  ['the next fences cannot use it', { ...failing, cannotUseOff: failing.fencedNext }, start],
  [
    'a neighbour powered it on before this cut',
    { ...startedByOther(true), cut: laterCut, nowMs: 100_000 },
    start,
  ],
  ['the order to start it is recent', { cut: { ...cut, startedMs: 0 } }, wait(wording())],
  ['the lease has ended', { lease: { ...fenced, claim: endClaim }, nowMs: 1e9 }, close(wording())],
])('%s', (_, change, decision) => {
  expect(decidePowerOn({ ...moved, ...change })).toEqual(decision);
});

test.each([
  ['started', 0, false],
  ['starting', 1e9, false],
  ['gone', 0, true],
  ['busy', 1e9, false],
  ['running', 299_999, false],
  ['running', 300_000, true],
] as const)(
  'a switch that reports %s after %i ms closes the record: %s',
  (result, nowMs, isClosed) => {
    expect(onPowerOnResult(cut, result, nowMs).isClosed).toBe(isClosed);
  },
);

test.each([
  [1, false],
  [maxPowerOnTries - 1, false],
  [maxPowerOnTries, true],
])('after %i failed orders, Baton gives up on the machine: %s', (failures, isClosed) => {
  const before = { ...cut, failures: failures - 1 };
  expect(onPowerOnResult(before, 'failed', 0)).toEqual({ ...cut, failures, isClosed });
});

test.each([
  [undefined, undefined, 'ec2', false],
  [undefined, 'late-order', 'redfish', true],
  [undefined, 'late-order', 'webhook', false],
  [true, 'late-order', 'webhook', true],
  [false, 'late-order', 'ovh', false],
  [false, 'test', 'ovh', true],
] as const)(
  'powerOn %s undoes a cut with the cause %s at %s: %s',
  (powerOn, cause, kind, expected) => {
    expect(allowsPowerOn(powerOn, cause, kind)).toBe(expected);
  },
);
