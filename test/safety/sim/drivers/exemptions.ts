import { getChain } from '../../../../chains/registries/chains.ts';
import type { Deployment, Problem } from './deployment.ts';

/**
 * The only problems that may wait for an operator. Each needs a cause in the simulated machines and
 * people, whatever Baton says.
 */

/** Whether the policy accepts a proof that a lost machine can still give. */
const canProveLoss = ({ config, plan }: Deployment): boolean =>
  config.policy.evidence.some(
    (kind) =>
      kind === 'lapsed' ||
      (kind === 'powered-off' && plan.hosting !== 'unswitched') ||
      (kind === 'attested' && plan.attester !== 'absent'),
  );

const rules = {
  noHealthyNode: ({ listed }) => listed.every(({ destroyed }) => destroyed),
  unanswered: ({ holder, plan }) => holder.destroyed && plan.setup === 'unanswered',
  noProof: (deployment) => deployment.holder.destroyed && !canProveLoss(deployment),
  standbyLost: (_, { code, standby }) => code === 'NoStandby' && standby?.destroyed === true,
  /** Its daemon failed as the holder, and cannot show without the key that it works again. */
  needsReadmit: ({ failedHolders, world }, { code, standby }) =>
    code === 'AwaitsReadmit' &&
    getChain(world.config).runsOnlyWithKey === true &&
    standby !== undefined &&
    failedHolders.has(standby),
} satisfies Record<string, (deployment: Deployment, problem: Problem) => boolean>;

export type Exemption = keyof typeof rules;

export const findExemption = (deployment: Deployment): Exemption | null => {
  const problem = deployment.findProblem();
  if (problem === null || deployment.world.config.custody === 'gate') return null;
  const names = Object.keys(rules) as Exemption[];
  return names.find((name) => rules[name](deployment, problem)) ?? null;
};

/** A validator that signs without a standby raises the alarm StandbyNotReady. Any other pages. */
export const hasAlerted = (deployment: Deployment): boolean => {
  const { topic, lambda } = deployment.world;
  const code = deployment.findProblem()?.code;
  return code === 'NoStandby' || code === 'AwaitsReadmit'
    ? (lambda.metrics.get('StandbysNotReady') ?? 0) > 0
    : topic.listOpenPages().length > 0;
};
