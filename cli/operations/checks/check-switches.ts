import { nodeName, type ValidatorConfig } from '../../../core/config/config.ts';
import {
  formatConfirmCommand,
  getPowerConfig,
  isProviderPower,
} from '../../../core/config/power.ts';
import type { ValidatorState } from '../../../core/failover/readiness/validator-state.ts';
import {
  listRequiredFences,
  type FenceResult,
  type FenceTestRecord,
} from '../../../core/fleet/fence-test.ts';
import { acceptsEvidence } from '../../../core/safety/proofs.ts';
import { diagnose, type Finding } from './finding.ts';

/**
 * A provider's switch that no real cut has confirmed has a check of its own. The hand-over requires
 * the check `fences` to pass, and the first holder's switch can be confirmed only after it.
 */

/** Leaves out the switches that responded in the last test, and lacked only their confirmation. */
export const withoutUnconfirmed = (
  config: ValidatorConfig,
  record: FenceTestRecord | undefined,
): ValidatorConfig => {
  const unconfirmed = record?.results.filter(({ code }) => code === 'PowerUnconfirmed') ?? [];
  const nodes = config.nodes.map((node) =>
    unconfirmed.some((result) => result.node === node.id) ? { ...node, power: false } : node,
  );
  return { ...config, nodes };
};

export const checkSwitches = ({
  config,
  confirmedSwitches,
}: Pick<ValidatorState, 'config' | 'confirmedSwitches'>): Finding[] => {
  if (config.custody === 'gate' || !acceptsEvidence(config.policy, 'powered-off')) return [];
  const message = 'Its switch gives no proof until a real cut, while it is a standby, confirms it.';
  return config.nodes
    .filter((node) => isProviderPower(getPowerConfig(node)) && !confirmedSwitches.includes(node.id))
    .map(({ name }) => ({
      check: 'switch',
      validator: config.id,
      node: name,
      ...diagnose('warn', message, formatConfirmCommand(config.id, name)),
    }));
};

/** These too stay out of the check `fences`, so that they do not hold up the hand-over. */
export const checkSwitchWarnings = (
  config: ValidatorConfig,
  results: readonly FenceResult[],
): Finding[] =>
  listRequiredFences(config).flatMap(({ node, kind }) => {
    const result = results.find((tested) => tested.node === node && tested.kind === kind);
    if (result?.warning === undefined) return [];
    const next = `Change that setting, then: baton fence-test ${config.id}`;
    return {
      check: 'switch',
      validator: config.id,
      node: nodeName(config, node),
      ...diagnose('warn', result.warning, next),
    };
  });
