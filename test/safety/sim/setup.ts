import { validatorsFile } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { amber, birch, cedar, yaml } from '../../support/core.ts';

/** What a simulated world is built from: nodes, policy, timing and approvers. */

export type ApproverKind = 'honest' | 'late' | 'double' | 'stranger' | 'self' | 'denier';

export interface Setup {
  readonly name: string;
  readonly mode: 'auto' | 'approve';
  readonly evidence: readonly string[];
  readonly power: boolean;
  /** Baton powers a machine on again after it has cut its power. */
  readonly powerOn?: boolean;
  readonly nodes: 2 | 3;
  readonly answerers: readonly ApproverKind[];
  /** Whether an operator cuts the machine's power and attests to it. */
  readonly attests: boolean;
  /** The guard keeps signing through an AWS outage. */
  readonly hold: boolean;
  readonly timing: Readonly<Record<string, number>>;
  /** The clocks' drift: random within the bound, or each at its worst. */
  readonly clocks: 'drawn' | 'worst';
  /** The last node (cedar or birch) lies in its own report. */
  readonly liar: boolean;
  /** Replaces the configuration that the fields above describe. */
  readonly config?: ValidatorConfig;
  /** How long an approver takes. The default is a second or two. */
  readonly approveAfterMs?: number;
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

export const buildConfig = (
  setup: Pick<Setup, 'mode' | 'evidence' | 'power' | 'powerOn' | 'nodes' | 'timing' | 'hold'>,
  publicKey: string,
): ValidatorConfig => {
  const [config] = validatorsFile.parse(
    yaml((entry) => {
      const nodes = entry['nodes'] as Record<string, unknown>[];
      if (setup.nodes === 3) {
        nodes.push({
          name: 'cedar',
          id: cedar,
          principal: `arn:aws:sts::123456789012:assumed-role/node/${cedar}`,
          power: false,
        });
      }
      for (const node of nodes) if (node['id'] !== cedar) node['power'] = setup.power;
      entry['chain'] = { kind: 'cometbft', chainId: 'hub', publicKey };
      entry['timing'] = { ...timing, ...setup.timing };
      entry['policy'] = {
        mode: setup.mode,
        approvers: ['role/approver'],
        evidence: setup.evidence,
        onControlPlaneLoss: setup.hold ? 'hold' : 'stop',
        ...(setup.powerOn === true && { powerOn: true }),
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
