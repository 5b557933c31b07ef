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
} from '../../test/support/core.ts';
import { endClaim, type Lease } from '../safety/lease.ts';
import {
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
  hasUncontrolledSigner: false,
  isSuspended: false,
  nowMs: 20_000,
};
const fenced = fencing({ phase: 'FENCED', evidence: proof({ atMs: 15_000 }) });
const other = makeConfig({ id: 'hub-2' });
const beside = (lease: Lease): Partial<PowerOnInput> => ({ neighbours: [{ node: amber, lease }] });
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
const failing = { fencedNext: [other.id] };

test.each<[string, Partial<PowerOnInput>, string]>([
  ['the key has moved on', {}, 'start'],
  ['its own fence is still open', { lease: fencing(), nowMs: 1e9 }, 'wait'],
  ['another node is being fenced', { lease: fencing({ holder: birch }) }, 'start'],
  ['the key is about to move', { lease: fenced }, 'wait'],
  ['no standby has taken the key', { lease: fenced, nowMs: 45_000 }, 'start'],
  ['it has its term back', { lease: makeLease({ phase: 'RELEASED', term: t(3) }) }, 'start'],
  ['a neighbour is being fenced there', beside(fencing()), 'wait'],
  ['a neighbour is fenced there', beside(fenced), 'start'],
  ['a neighbour is being fenced elsewhere', beside(fencing({ holder: birch })), 'start'],
  ['a neighbour fails there, and has not taken its term yet', failing, 'wait'],
  ['that failover has not begun after two minutes', { ...failing, nowMs: 120_000 }, 'start'],
  ['a neighbour there has missed no duty', beside(makeLease()), 'start'],
  ['a neighbour is powering it on', startedByOther(false), 'wait'],
  ['that neighbour has not succeeded', { ...startedByOther(false), nowMs: 40_000 }, 'start'],
  ['a neighbour has powered it on', startedByOther(true), 'close'],
  ['something on it may sign without a guard', { hasUncontrolledSigner: true }, 'wait'],
  ['failovers are paused or frozen', { isSuspended: true }, 'wait'],
  ['an order has just failed', { cut: { ...cut, failures: 2 }, nowMs: 179_999 }, 'wait'],
  ['the pause after a failure is over', { cut: { ...cut, failures: 2 }, nowMs: 180_000 }, 'start'],
  ['an operator has started it since', { report: makeReport({ writer: 'b'.repeat(32) }) }, 'close'],
  ['the lease has ended', { lease: { ...fenced, claim: endClaim }, nowMs: 1e9 }, 'close'],
])('%s', (_, change, action) => {
  expect(decidePowerOn({ ...moved, ...change }).action).toBe(action);
});

test.each([
  ['started', 0, true],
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

test('Baton gives up on a machine that does not start', () => {
  let record = cut;
  while (!record.isClosed) record = onPowerOnResult(record, 'failed', 0);
  expect(record.failures).toBe(maxPowerOnTries);
});
