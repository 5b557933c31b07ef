import { validatorsFile } from '../../../chains/registry.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { amber, birch, cedar, yaml } from '../../support/core.ts';

/** What a simulated world is built from: nodes, policy, timing and people. */

export type Answerer = 'honest' | 'late' | 'double' | 'stranger' | 'self' | 'denier';

export interface Setup {
  readonly name: string;
  readonly mode: 'auto' | 'approve';
  readonly evidence: readonly string[];
  readonly power: boolean;
  readonly nodes: 2 | 3;
  readonly answerers: readonly Answerer[];
  /** Whether somebody goes to the machine, makes it true, and attests. */
  readonly attests: boolean;
  /** The guard signs on through an outage of AWS. */
  readonly hold: boolean;
  readonly timing: Readonly<Record<string, number>>;
  /** How far within the bound the clocks are: drawn, or each at the end that helps least. */
  readonly clocks: 'drawn' | 'worst';
  /** cedar, or birch when there are two nodes, lies in its own item. */
  readonly liar: boolean;
}

export const timing = {
  probeMs: 2_000,
  pollMs: 1_000,
  movingPollMs: 500,
  readTimeoutMs: 1_000,
  stopMs: 1_500,
  marginMs: 1_000,
  leaseMs: 8_000,
  fencePollMs: 500,
  softFenceMs: 1_500,
  powerOffAfterMs: 4_000,
  fenceDeadlineMs: 20_000,
  verifyDeadlineMs: 20_000,
  quietWaitMs: 15_000,
  quarantineMs: 1_000,
  coolDownMs: 5_000,
};

export const configOf = (
  of: Pick<Setup, 'mode' | 'evidence' | 'power' | 'nodes' | 'timing' | 'hold'>,
  publicKey: string,
): ValidatorConfig => {
  const [config] = validatorsFile.parse(
    yaml((one) => {
      const nodes = one['nodes'] as Record<string, unknown>[];
      if (of.nodes === 3) {
        nodes.push({
          name: 'cedar',
          id: cedar,
          principal: `arn:aws:sts::123456789012:assumed-role/node/${cedar}`,
          power: false,
        });
      }
      for (const node of nodes) if (node['id'] !== cedar) node['power'] = of.power;
      one['chain'] = { kind: 'cometbft', chainId: 'hub', publicKey };
      one['timing'] = { ...timing, ...of.timing };
      one['policy'] = {
        mode: of.mode,
        approvers: ['role/approver'],
        evidence: of.evidence,
        onControlPlaneLoss: of.hold ? 'hold' : 'stop',
        approvalMs: 20_000,
        maxPerDay: 100,
        assumptions: {
          lapsed: 'the rate of every clock is within its bound',
          attested: 'who attests has made it true before',
        },
      };
    }),
  ).validators;
  if (!config) throw new Error('no validator');
  return config;
};

export const nodeIds = { amber, birch, cedar } as const;
