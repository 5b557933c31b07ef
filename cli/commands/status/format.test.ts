import { expect, test } from 'vitest';
import { buildValidatorStatus } from '../../../core/view/status.ts';
import { states } from '../../../test/support/console.ts';
import { formatStatus } from './format.ts';

test('prints an approval request on separate lines, with the deadline above the command', () => {
  const snapshot = states['approval']!('hub-1');
  const view = buildValidatorStatus(snapshot);
  const lines = formatStatus([{ snapshot, view, planned: undefined, fences: null }], false);
  const first = lines.findIndex((line) => line.includes('What happened:'));
  expect(
    lines.slice(first, first + 6).map((line) => /^ +(Answer by|[^:]+)/.exec(line)?.[1]),
  ).toEqual([
    'What happened',
    'What will happen',
    'Power cut',
    'Requested by',
    'Answer by',
    'next',
  ]);
});
