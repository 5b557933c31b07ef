import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  findNodesOnMachine,
  maySignThere,
  type Neighbour,
} from '../../core/failover/neighbours.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Sources } from './sources.ts';

/**
 * Reads the other validators' nodes on the machine of this node. It costs one read if no machine is
 * shared.
 * @throws BatonError if anything cannot be read, because an unknown neighbour may be signing.
 */
export const readNeighbours = async (
  { records, lease: leases }: Pick<Sources, 'records' | 'lease'>,
  config: ValidatorConfig,
  id: NodeId,
  signal: AbortSignal,
): Promise<Neighbour[]> => {
  const readNodes = async (validator: ValidatorId): Promise<Neighbour[]> => {
    const other = (await records.readConfig(validator, signal))?.config;
    if (!other) return [];
    return Promise.all(
      findNodesOnMachine(config, id, other).map(async (node) => {
        const [lease, report, watched] = await Promise.all([
          leases.read(validator, signal),
          records.readReport(validator, node, signal),
          records.readWatch(validator, homeVantage, signal),
        ]);
        return { config: other, node, lease, report, verdict: watched?.state };
      }),
    );
  };
  const validators = await records.machines.readNeighbours(config.id, signal);
  return (await Promise.all(validators.map(readNodes))).flat();
};

/**
 * The validators that a power cut of this node would stop, for a plan. Empty if they cannot be
 * read: the plan then approves no such cut, and Fence reads them again.
 */
export const listSigningNeighbours = async (
  deps: Pick<Sources, 'records' | 'lease'>,
  config: ValidatorConfig,
  id: NodeId,
  signal: AbortSignal,
): Promise<ValidatorId[]> => {
  const hasSwitch = config.nodes.some((node) => node.id === id && node.power !== false);
  if (!hasSwitch || !acceptsEvidence(config.policy, 'powered-off')) return [];
  const neighbours = await readNeighbours(deps, config, id, signal).catch(
    logAndReturn('Reading which validators share the machine', []),
  );
  return [...new Set(neighbours.filter(maySignThere).map((neighbour) => neighbour.config.id))];
};
