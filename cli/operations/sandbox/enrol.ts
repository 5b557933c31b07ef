import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { apply } from '../apply/apply.ts';
import { seal } from '../seal/seal.ts';
import type { Context } from '../context.ts';
import type { Output } from '../../io/output.ts';
import { nodeId } from '../../../core/safety/ids.ts';
import { nodePrincipal, type operatorArns } from '../../../local/cloud.ts';
import { approverEntries } from '../../../local/slack/people.ts';
import type { ChainView } from './chain.ts';
import type { Scenario } from './scenarios.ts';

/** The validator of a drill. It is enrolled with the same commands that an operator uses. */

export const validator = 'drill';
/** The part of a scenario that goes into validators.yaml. */
export type ScenarioConfig = Pick<Scenario, 'policy' | 'timing' | 'power'> &
  Partial<Pick<Scenario, 'cold'>>;
export const ids = {
  amber: nodeId.parse('i-0a11ce0000000001'),
  birch: nodeId.parse('i-0b0b000000000002'),
};

/** Shorter than the defaults, so that a drill takes a minute. The same timing check applies. */
export const drillTiming = {
  probeMs: 1_000,
  pollMs: 500,
  movingPollMs: 50,
  readTimeoutMs: 1_000,
  stopMs: 2_000,
  marginMs: 1_000,
  leaseMs: 6_000,
  fencePollMs: 50,
  softFenceMs: 1_500,
  powerOffAfterMs: 3_000,
  fenceDeadlineMs: 30_000,
  verifyDeadlineMs: 60_000,
  quarantineMs: 1_000,
  coolDownMs: 1_000,
};

export const createSilentOutput = (progress: (line: string) => void): Output => ({
  result: () => undefined,
  failure: (error) => {
    progress(String(error));
  },
  progress: () => undefined,
  show: () => undefined,
});

/** A user in the Slack page needs more time than the drill's scripted approver. */
const withSlackApprovers = ({ policy }: ScenarioConfig): Record<string, unknown> => ({
  ...policy,
  approvers: ['role/baton-approver', ...approverEntries],
  assumptions: {
    ...(policy['assumptions'] ?? {}),
    slack:
      'This Slack is a fake on this machine, and the person who runs the drill plays all its users.',
  },
  approvalMs: Math.max(Number(policy['approvalMs'] ?? 900_000), 60_000),
});

const formatValidatorsFile = (
  world: { chain: EnrolledChain },
  scenario: ScenarioConfig,
  withSlack: boolean,
): string =>
  stringify({
    version: 1,
    validators: [
      {
        id: validator,
        chain: world.chain.config,
        holder: 'amber',
        nodes: (scenario.cold ? (['amber'] as const) : (['amber', 'birch'] as const)).map(
          (name) => ({
            name,
            id: ids[name],
            principal: nodePrincipal(ids[name]),
            power: name === 'birch' || scenario.power,
          }),
        ),
        vantages: world.chain.vantages,
        policy: {
          mode: 'approve',
          approvers: ['role/baton-approver'],
          maxLag: 12,
          minDiskFreeBytes: 1_000_000,
          haltAfterMs: 10_000,
          ...(withSlack ? withSlackApprovers(scenario) : scenario.policy),
        },
        timing: { ...drillTiming, ...scenario.timing },
      },
    ],
  });

export const validatorsFilePath = (dir: string): string => join(dir, 'validators.yaml');

/** The part of a chain that goes into validators.yaml, and the key. */
type EnrolledChain = Pick<ChainView, 'config' | 'vantages' | 'keyFile'>;

/** Seals the key and applies validators.yaml. */
export const enrol = async (
  world: {
    readonly getContext: (role: keyof typeof operatorArns) => Context;
    readonly chain: EnrolledChain;
    readonly dir: string;
  },
  scenario: ScenarioConfig,
  withSlack: boolean,
): Promise<void> => {
  const { getContext, chain, dir } = world;
  const files = { yaml: validatorsFilePath(dir), key: join(dir, 'key') };
  writeFileSync(files.yaml, formatValidatorsFile({ chain }, scenario, withSlack));
  writeFileSync(files.key, chain.keyFile, { mode: 0o600 });
  await seal(getContext('custodian'), validator, files.key, { replace: false, file: files.yaml });
  rmSync(files.key);
  await apply(getContext('custodian'), files.yaml, {
    yes: true,
    attest: 'This key was just created for the drill, and no other copy exists.',
  });
};
