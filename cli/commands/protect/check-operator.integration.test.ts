import { expect, test } from 'vitest';
import * as cli from '../../../test/support/cli/cli-harness.ts';
import {
  createContext,
  path,
  useHandOverWorld,
  world,
} from '../../../test/support/cli/hand-over-world.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { checkOperator } from './check-operator.ts';
import type { Setup } from './phase.ts';

cli.useCli({ inMemory: true });
useHandOverWorld({ isSealed: false });

const asRobin = 'arn:aws:iam::123456789012:user/robin';
const throughIdentityCenter =
  'arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_Admin_0123456789abcdef/robin';
const bothKinds = ['role/baton-approver', 'permission-set/baton-approver'];

test.each([
  [asRobin, bothKinds, 2, {}],
  [asRobin, ['role/baton-operator'], 1, {}],
  [asRobin, ['role/baton-operator', 'permission-set/baton-operator'], 2, { quorum: 'warn' }],
  [asRobin, ['user/robin'], 1, { quorum: 'fail' }],
  [asRobin, ['user/robin', 'user/alex'], 2, { quorum: 'fail' }],
  [throughIdentityCenter, bothKinds, 1, {}],
  [throughIdentityCenter, ['role/baton-operator'], 1, { approvers: 'fail' }],
])(
  '%s, with the approvers %j and a quorum of %i, is told %j',
  async (caller, approvers, quorum, told) => {
    cli.set({ caller });
    const setup = { context: createContext(), validator: cli.hub, options: { file: path } };
    const stored = await cli.records().monitored.read(cli.hub);
    const config = makeConfig({ vantages: stored?.config.vantages, policy: { approvers, quorum } });
    const findings = await checkOperator(setup as Setup, config);
    const problems = findings.filter(({ state }) => state !== 'ok');
    expect(Object.fromEntries(problems.map(({ check, state }) => [check, state]))).toEqual(told);
  },
);

test.each([
  ['gate', 10, 'ok'],
  ['gate', 40, 'fail'],
  ['release', 40, undefined],
])('with custody %s and %i %% of the power, the row halt is %s', async (custody, power, state) => {
  world.power = power;
  const setup = { context: createContext(), validator: cli.hub, options: { file: path } };
  const stored = await cli.records().monitored.read(cli.hub);
  const config = makeConfig({ vantages: stored?.config.vantages, custody });
  const findings = await checkOperator(setup as Setup, config);
  expect(findings.find(({ check }) => check === 'halt')?.state).toBe(state);
});
