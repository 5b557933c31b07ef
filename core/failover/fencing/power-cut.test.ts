import { expect, test } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import { timing } from '../../safety/timing.ts';
import { decidePowerCut, getLatestCutMs, type CutInput } from './power-cut.ts';

const lost: CutInput = {
  timing: timing.parse({}),
  waitedMs: 0,
  guard: 'silent',
  agent: 'silent',
  isHolderSilent: true,
  keepsSigning: false,
};
const unknown = { guard: 'unknown', agent: 'unknown', isHolderSilent: false } as const;
const signing = { ...unknown, keepsSigning: true, waitedMs: 120_000 } as const;

test.each<[string, Partial<CutInput>, string]>([
  ['neither the guard nor the agent responds', {}, 'cut'],
  ['the guard is silent, and the fence command has failed', { agent: 'failed' }, 'cut'],
  ['the guard is silent, and `stopped` is not accepted', { agent: null }, 'cut'],
  [
    'the guard is silent, and the agent may be alive',
    { agent: 'unknown', waitedMs: 9_999 },
    'wait',
  ],
  ['the agent may be alive, but has had its time', { agent: 'unknown', waitedMs: 10_000 }, 'cut'],
  ['only the agent is silent', { guard: 'unknown', isHolderSilent: false }, 'wait'],
  ['nothing is known', { ...unknown, waitedMs: 9_999 }, 'wait'],
  ['nothing is known after the wait', { ...unknown, waitedMs: 10_000 }, 'cut'],
  ['the agent is alive', { agent: 'working', waitedMs: 28_578 }, 'wait'],
  ['the agent is alive, and never finishes', { agent: 'working', waitedMs: 28_579 }, 'cut'],
  ['the guard is alive', { ...unknown, guard: 'working', waitedMs: 28_578 }, 'wait'],
  ['the guard never relinquishes', { ...unknown, guard: 'working', waitedMs: 28_579 }, 'cut'],
  [
    'the operator wants a longer wait',
    { timing: timing.parse({ powerOffAfterMs: 10_001 }) },
    'wait',
  ],
  ['the holder of a planned move still signs', signing, 'spare'],
  ['it still signs, and only the cut is accepted', { ...signing, guard: null, agent: null }, 'cut'],
])('%s: %j', (_, change, action) => {
  expect(decidePowerCut({ ...lost, ...change }).action).toBe(action);
});

test.each([
  [{}, 28_579],
  [{ leaseMs: 160_000 }, 60_000],
  [{ powerOffAfterMs: 100_000 }, 100_000],
])('with %j, signs of life postpone the cut to %i ms at the latest', (values, latestMs) => {
  expect(getLatestCutMs(timing.parse(values))).toBe(latestMs);
});

test.each<[Partial<CutInput>, string]>([
  [{ ...signing, guard: null }, 'spare'],
  [{ ...signing, agent: null }, 'spare'],
  [{ guard: 'working' }, 'wait'],
  [{ agent: 'working' }, 'wait'],
  [unknown, 'wait'],
])('with %j, the decision to %s gives its reason', (change, action) => {
  expect(decidePowerCut({ ...lost, ...change })).toEqual({ action, reason: wording() });
});
