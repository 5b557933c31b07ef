import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getPowerConfig, isProviderPower } from '../../core/config/power.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Sources } from './sources.ts';

/**
 * The nodes whose provider's switch a real cut has confirmed. One that cannot be read is left out.
 * Other kinds of switch cost no read.
 */
export const readConfirmedSwitches = async (
  { records }: Pick<Sources, 'records'>,
  { nodes }: Pick<ValidatorConfig, 'nodes'>,
  signal?: AbortSignal,
): Promise<NodeId[]> => {
  const confirmed = await Promise.all(
    nodes.map(async (node) => {
      const power = getPowerConfig(node);
      if (!isProviderPower(power)) return [];
      const isConfirmed = await records.servers
        .isConfirmed(node.id, power, signal)
        .catch(logAndReturn(`Reading whether the switch of ${node.name} is confirmed`, false));
      return isConfirmed ? [node.id] : [];
    }),
  );
  return confirmed.flat();
};
