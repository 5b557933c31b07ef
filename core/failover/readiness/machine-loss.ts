import type { NodeId } from '../../safety/ids.ts';
import { acceptsEvidence } from '../../safety/proofs.ts';
import type { NodeConfig, Policy } from '../../config/config.ts';
import { getPowerConfig, isProviderPower } from '../../config/power.ts';

/** The kinds of evidence that need no response from the machine. The automatic ones come first. */
const lossProofs = ['powered-off', 'lapsed', 'attested'] as const;
export type LossProof = (typeof lossProofs)[number];

/** What could prove that a lost machine does not sign. Null if its validator would stay down. */
export const getLossProof = (
  policy: Policy,
  node: NodeConfig,
  confirmedSwitches: readonly NodeId[],
): LossProof | null => {
  const power = getPowerConfig(node);
  const hasSwitch = isProviderPower(power) ? confirmedSwitches.includes(node.id) : power !== null;
  const possible = lossProofs.filter((kind) => kind !== 'powered-off' || hasSwitch);
  return possible.find((kind) => acceptsEvidence(policy, kind)) ?? null;
};

export const lossRemedy =
  'Give each node a working power switch and accept powered-off, or add attested to policy.evidence and policy.assumptions (docs/operations/machines.md#fences).';
