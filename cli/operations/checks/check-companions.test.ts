import { expect, test } from 'vitest';
import type { CompanionSnapshot } from '../../../core/guard/companions.ts';
import { amber, birch, makeConfig } from '../../../test/support/core.ts';
import { checkCompanions } from './check-companions.ts';

const running = { unit: 'feeder.service', shouldRun: true, isRunning: true, problem: null };
const check = (companions: CompanionSnapshot): string[] =>
  checkCompanions(makeConfig(), companions).map(
    ({ node, state, sentence }) => `${node} ${state}: ${sentence}`,
  );

test('a validator without companions gets no finding', () => {
  expect(check({})).toEqual([]);
});

test.each<[CompanionSnapshot, string]>([
  [{ [birch]: [{ ...running, isRunning: false }] }, 'ok: Companion service feeder.service is not'],
  [
    { [birch]: [{ ...running, problem: 'masked' }] },
    'warn: Companion service feeder.service is masked',
  ],
  [{ [birch]: null }, 'warn: The state of its companion services cannot be read'],
  [{}, 'warn: Its guard starts no companion service'],
])('a standby with %j never fails', (standby, expected) => {
  const [holder, found] = check({ [amber]: [running], ...standby });
  expect(holder).toBe('amber ok: Companion service feeder.service is running.');
  expect(found).toContain(`birch ${expected}`);
});
