import { expect, test } from 'vitest';
import type { NodeConfig, Policy, ValidatorConfig } from '../../../core/config/config.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { checkMachineLoss } from './check-machine-loss.ts';
import type { HealthState } from './finding.ts';

interface Setup {
  /** One for each node. */
  readonly power: readonly NodeConfig['power'][];
  readonly evidence?: Policy['evidence'];
  readonly custody?: ValidatorConfig['custody'];
  /** The result of each switch's last test, or null if there was none. */
  readonly code?: string | null;
  readonly isConfirmed?: boolean;
}

const latitude = { kind: 'latitude', server: 'sv_1', parameter: 'p' } as const;

test.each<[string, Setup, HealthState]>([
  ['tested switches', { power: [true, true] }, 'ok'],
  ['untested switches', { power: [true, true], code: null }, 'unchecked'],
  ['broken switches', { power: [true, true], code: 'PowerDenied' }, 'warn'],
  ['switches that are not accepted', { power: [true, true], evidence: ['stopped'] }, 'warn'],
  ['no switch', { power: [false, false] }, 'warn'],
  ['no switch on the standby', { power: [true, false] }, 'warn'],
  ['attestation', { power: [true, false], evidence: ['powered-off', 'attested'] }, 'ok'],
  ['a lapse', { power: [false, false], evidence: ['lapsed'] }, 'ok'],
  ['an unconfirmed switch', { power: [true, latitude] }, 'warn'],
  ['a confirmed switch', { power: [true, latitude], isConfirmed: true }, 'ok'],
  ['one node', { power: [true] }, 'ok'],
  ['two members', { power: [false, false], custody: 'gate' }, 'ok'],
  ['one member', { power: [false], custody: 'gate' }, 'warn'],
])('a lost machine with %s', (_, setup, state) => {
  const { power, evidence = ['powered-off' as const], custody = 'release', code = 'works' } = setup;
  const base = makeConfig();
  const nodes = power.map((setting, index) => ({ ...base.nodes[index]!, power: setting }));
  const config = { ...base, custody, nodes, policy: { ...base.policy, evidence } };
  const ids = nodes.map(({ id }) => id);
  const tests = code ? ids.map((node) => ({ node, kind: 'powered-off' as const, code })) : [];
  const finding = checkMachineLoss(
    { config, confirmedSwitches: setup.isConfirmed ? ids : [] },
    tests,
  );
  expect(finding.state).toBe(state);
  expect(`${finding.sentence}\nnext: ${finding.next}`).toMatchSnapshot();
});
