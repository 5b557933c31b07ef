import { expect, test } from 'vitest';
import type { VerdictState } from '../watch/verdict.ts';
import { emptyHealthRecord, isActive } from './record.ts';
import { applyVerdict } from './verdict-conditions.ts';

const probe = { details: '', head: 1, samples: [], uncounted: [], vantages: {}, memories: {} };

test('after a relapse, NotSigning ends only when the validator has signed for ten minutes', () => {
  const steps: [number, VerdictState, boolean][] = [
    [0, 'failing', true],
    [1, 'healthy', false],
    [3, 'failing', true],
    [4, 'healthy', true],
    [13, 'healthy', true],
    [14, 'healthy', false],
    [30, 'failing', true],
    [31, 'healthy', false],
  ];
  let record = emptyHealthRecord;
  for (const [minute, state, isOpen] of steps) {
    record = applyVerdict(record, { ...probe, state, atMs: minute * 60_000 });
    expect(record.conditions.some(isActive), `minute ${minute}`).toBe(isOpen);
  }
});
