import { expect, test } from 'vitest';
import type { VerdictState } from '../watch/verdict.ts';
import { emptyHealthRecord, isFiring } from './record.ts';
import { applyVerdict } from './verdict-conditions.ts';

const probe = { details: '', head: 1, samples: [], uncounted: [], vantages: {}, memories: {} };

/** Each step is the minute, the verdict, and whether `NotSigning` then alerts. */
test.each<[string, [number, VerdictState, boolean][]]>([
  [
    'a short relapse does not alert again, and a later outage alerts at once',
    [
      [0, 'failing', true],
      [1, 'healthy', false],
      [3, 'failing', false],
      [4, 'healthy', false],
      [6, 'healthy', false],
      [30, 'failing', true],
      [31, 'healthy', false],
    ],
  ],
  [
    'a relapse alerts after two minutes without a signature',
    [
      [0, 'failing', true],
      [1, 'healthy', false],
      [3, 'failing', false],
      [4, 'suspect', false],
      [5, 'failing', false],
      [7, 'failing', true],
      [8, 'suspect', true],
      [9, 'healthy', false],
    ],
  ],
])('%s', (_, steps) => {
  let record = emptyHealthRecord;
  for (const [minute, state, isAlerting] of steps) {
    const atMs = minute * 60_000;
    const samples = [{ observations: { east: state === 'failing' ? state : 'signing' } } as const];
    record = applyVerdict(record, { ...probe, state, atMs, samples });
    const firing = record.conditions.filter((condition) => isFiring(condition, atMs));
    expect(firing.length > 0, `minute ${minute}`).toBe(isAlerting);
    // As if each alert and its end were delivered at once.
    const pending = record.conditions.filter(({ notified }) => !notified && !isAlerting);
    const notified = firing.map((condition) => ({ ...condition, notified: condition.severity }));
    record = { ...record, conditions: [...pending, ...notified] };
  }
});
