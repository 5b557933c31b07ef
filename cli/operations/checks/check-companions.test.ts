import { expect, test } from 'vitest';
import type { CompanionSnapshot } from '../../../core/guard/companions.ts';
import { amber, birch, makeConfig } from '../../../test/support/core.ts';
import { checkCompanions } from './check-companions.ts';

const running = { unit: 'feeder.service', shouldRun: true, isRunning: true, problem: null };
const check = (companions: CompanionSnapshot) => checkCompanions(makeConfig(), companions);

test('a validator without companions gets no finding', () => {
  expect(check({})).toEqual([]);
});

test.each<[CompanionSnapshot, string]>([
  [{ [birch]: [{ ...running, isRunning: false }] }, 'ok'],
  [{ [birch]: [{ ...running, problem: 'masked' }] }, 'warn'],
  [{ [birch]: null }, 'warn'],
  [{}, 'warn'],
])('a standby with %j never fails', (standby, state) => {
  const [holder, found] = check({ [amber]: [running], ...standby });
  expect(holder).toMatchObject({ node: 'amber', state: 'ok' });
  expect(found).toMatchObject({ node: 'birch', state });
  expect(found?.sentence).toMatchSnapshot();
});
