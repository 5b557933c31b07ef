import { expect, test } from 'vitest';
import { buildValidatorStatus } from '../../../core/view/status.ts';
import { states } from '../../../test/support/console.ts';
import { formatStatus } from './format.ts';

test('prints an approval request on separate lines, with the deadline above the command', () => {
  const snapshot = states['approval']!('hub-1');
  const view = buildValidatorStatus(snapshot);
  const lines = formatStatus([{ snapshot, view, planned: undefined, fences: null }], false);
  const last = lines.findIndex((line) => line.includes('baton approve'));
  expect(lines[last - 1]).toContain('UTC');
  expect(lines.slice(last - 5, last + 1).join('\n')).toMatchSnapshot();
});
