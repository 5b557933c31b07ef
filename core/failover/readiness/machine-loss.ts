import type { ValidatorConfig } from '../../config/config.ts';
import { findNodePower, isProviderPower } from '../../config/power.ts';
import type { NodeId } from '../../safety/ids.ts';
import { acceptsEvidence } from '../../safety/proofs.ts';
import { explainNoLapse } from './lapse-outlook.ts';
import type { ValidatorState } from './validator-state.ts';

/** The kinds of evidence that need no response from the machine. The automatic ones come first. */
const lossProofs = ['powered-off', 'lapsed', 'attested'] as const;
export type LossProof = (typeof lossProofs)[number];

/** Without a lease, every guard is taken to run as configured. */
export interface LossFacts
  extends
    Pick<ValidatorState, 'confirmedSwitches'>,
    Partial<Pick<ValidatorState, 'lease' | 'reports'>> {
  readonly config: ValidatorConfig;
  /** The nodes whose power switch has failed its test. */
  readonly brokenSwitches?: readonly NodeId[];
}

/** Whether the node has a power switch whose word would count. */
export const hasUsableSwitch = (facts: LossFacts, node: NodeId): boolean => {
  const { config, confirmedSwitches, brokenSwitches = [] } = facts;
  const power = findNodePower(config, node);
  if (power === null || brokenSwitches.includes(node)) return false;
  return !isProviderPower(power) || confirmedSwitches.includes(node);
};

/**
 * Why the accepted evidence `lapsed` would not come if this node were lost, or null. Only the holder
 * has declared its terms yet.
 */
export const explainMissingLapse = (facts: LossFacts, node: NodeId): string | null => {
  const { config, lease, reports = {} } = facts;
  if (lease?.holder !== node || !acceptsEvidence(config.policy, 'lapsed')) return null;
  return explainNoLapse({ config, lease, reports });
};

/** What could prove that a lost machine does not sign. Null if its validator would stay down. */
export const getLossProof = (facts: LossFacts, node: NodeId): LossProof | null => {
  const isPossible: Readonly<Record<LossProof, boolean>> = {
    'powered-off': hasUsableSwitch(facts, node),
    lapsed: explainMissingLapse(facts, node) === null,
    attested: true,
  };
  const { policy } = facts.config;
  return lossProofs.find((kind) => acceptsEvidence(policy, kind) && isPossible[kind]) ?? null;
};

export const lossRemedy =
  'Give each node a working power switch and accept powered-off, or add attested to policy.evidence and policy.assumptions (docs/operations/machines.md#fences).';
