import type { z } from 'zod';
import type { policy, Policy, ValidatorConfig } from '../../../core/config/config.ts';
import { getLossProof } from '../../../core/failover/readiness/machine-loss.ts';

export type PolicyDraft = z.input<typeof policy>;

const assumption = 'An approver attests only after making sure that the machine is off or fenced.';

/** The names of the nodes whose loss nothing could prove, before any switch has been confirmed. */
export const listUnprovableNodes = (config: ValidatorConfig): string[] =>
  config.nodes
    .filter(
      (node) =>
        config.custody !== 'gate' &&
        getLossProof({ config, confirmedSwitches: [] }, node.id) === null,
    )
    .map(({ name }) => name);

/** @param effective the policy with its defaults, which depend on the chain. */
export const withAttestation = (
  written: PolicyDraft | undefined,
  effective: Policy,
): PolicyDraft => ({
  ...written,
  evidence: [...new Set([...effective.evidence, 'attested' as const])],
  assumptions: { attested: assumption, ...written?.assumptions },
});
