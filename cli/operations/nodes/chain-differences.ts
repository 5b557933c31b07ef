import { getChain } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';

/** The order of a list of keys does not matter. */
const normalize = (value: unknown): string =>
  Array.isArray(value) ? value.map(String).toSorted().join() : String(value);

/**
 * The fields of `chain` in which a guard's file contradicts validators.yaml. A guard cannot read
 * the stored configuration, so it compares a sealed key with its own file.
 */
export const listChainDifferences = (
  config: Pick<ValidatorConfig, 'id' | 'chain'>,
  guardChain: unknown,
): string[] => {
  const { config: configSchema, node: nodeSchema } = getChain(config);
  const configured: Record<string, unknown> = configSchema.parse(config.chain);
  return Object.entries(nodeSchema.parse(guardChain))
    .filter(([field]) => field in configured)
    .filter(([field, value]) => normalize(value) !== normalize(configured[field]))
    .map(([field]) => `chain.${field}`);
};
