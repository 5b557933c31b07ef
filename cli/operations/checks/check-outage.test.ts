import { expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { cedar, makeConfig } from '../../../test/support/core.ts';
import { checkOutage } from './check-outage.ts';

const run = (config: ValidatorConfig, name: string) =>
  checkOutage(config, (region) => region === 'us-east-1').find(({ check }) => check === name);
const base = makeConfig();
const withPolicy = (policy: Partial<ValidatorConfig['policy']>): ValidatorConfig => ({
  ...base,
  policy: { ...base.policy, ...policy },
});

test('a file that names no policy gets a warning with the cost of stop, and the way to hold', () => {
  expect(run(base, 'outage')).toMatchObject({
    state: 'warn',
    sentence: expect.stringContaining('12 s') as unknown,
    next: expect.stringContaining('baton node add --all --validator hub-1') as unknown,
  });
});

test.each<[string, ValidatorConfig]>([
  ['stop with lapsed', withPolicy({ evidence: ['lapsed'] })],
  ['hold', withPolicy({ onControlPlaneLoss: 'hold' })],
  ['ask', withPolicy({ onControlPlaneLoss: 'ask' })],
  ['custody gate', { ...base, custody: 'gate' }],
])('%s passes, and says what an outage does', (_, config) => {
  const finding = run(config, 'outage');
  expect(finding?.state).toBe('ok');
  expect(finding?.sentence).toMatchSnapshot();
});

test.each<[string, object, string]>([
  ['names no Region', {}, 'warn'],
  [
    "names the stack's Region, in another account",
    { region: 'us-east-1', account: '2'.repeat(12) },
    'warn',
  ],
  ['runs in another Region', { region: 'eu-west-1' }, 'ok'],
  ['is a hybrid node', { id: cedar }, 'ok'],
])('the Region of a node that %s', (_, fields, state) => {
  const nodes = base.nodes.slice(0, 1).map((node) => ({ ...node, ...fields }));
  expect(run({ ...base, nodes }, 'region')?.state).toBe(state);
});
