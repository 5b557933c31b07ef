import { expect, test } from 'vitest';
import { makeSnapshot } from '../../test/support/console.ts';
import { amber, birch } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { CompanionSnapshot, CompanionState } from '../guard/companions.ts';
import type { NodeId } from '../safety/ids.ts';
import { buildValidatorStatus } from '../view/status.ts';

const feeder = (change: Partial<CompanionState> = {}): CompanionState => ({
  unit: 'feeder.service',
  shouldRun: true,
  isRunning: true,
  problem: null,
  ...change,
});
const listFor = (companions: CompanionSnapshot, silent: NodeId[] = []) =>
  buildValidatorStatus(makeSnapshot({ companions, silent })).remarks;
const missing = { level: 'act', concern: 'missing a companion service' };
const faulty = { level: 'look', concern: 'affected by a faulty companion service' };
const command = 'systemctl status feeder.service';

test('a service without a problem is no finding', () => {
  expect(listFor({ [amber]: [feeder()] })).toEqual([]);
});

test.each<[Partial<CompanionState>, object]>([
  [{ problem: 'masked', isRunning: false }, missing],
  [{ problem: 'crashing' }, missing],
  [{ problem: 'masked' }, faulty],
  [{ problem: 'masked', isRunning: false, shouldRun: false }, faulty],
])('only a service that should work and does not needs action: %j', (state, kind) => {
  expect(listFor({ [amber]: [feeder(state)] })).toMatchObject([
    { ...kind, text: wording('feeder.service', 'amber'), command },
  ]);
});

test('a state that cannot be read has no command, and does not hide an outage', () => {
  expect(listFor({ [amber]: [feeder({ problem: 'crashing' })], [birch]: null })).toMatchObject([
    expect.objectContaining(missing),
    {
      ...faulty,
      text: wording('birch'),
      command: null,
    },
  ]);
});

test('faults share one finding, with the command for the first unit', () => {
  expect(listFor({ [amber]: null, [birch]: [feeder({ problem: 'masked' })] })).toMatchObject([
    { ...faulty, text: wording('amber', 'feeder.service', 'birch'), command },
  ]);
});

test('what a silent guard last reported is ignored', () => {
  expect(listFor({ [birch]: [feeder({ problem: 'crashing' })] }, [birch])).toMatchObject([
    { concern: 'missing a guard' },
  ]);
});
