import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  findNodesOnMachine,
  maySignThere,
  type Neighbour,
} from '../../core/failover/fencing/neighbours.ts';
import { maxHealthAgeMs } from '../../core/health/stored.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import type { Sources } from './sources.ts';
import { readNodesConfig } from './validator.ts';

/** Watch keeps the verdict of a validator that is not enrolled with its duty health. */
const readPreparedVerdict = async (
  { records, clock }: Pick<Sources, 'records' | 'clock'>,
  validator: ValidatorId,
  signal: AbortSignal,
): Promise<VerdictState | undefined> => {
  const probe = (await records.health.read(validator, signal))?.record.probe;
  return probe && clock.epochMs() - probe.atMs < maxHealthAgeMs ? probe.state : undefined;
};

/**
 * The other validators' nodes on the machine of this node. It costs one read if no machine is
 * shared.
 */
export const readNeighbourNodes = async (
  { records }: Pick<Sources, 'records'>,
  config: ValidatorConfig,
  id: NodeId,
  signal: AbortSignal,
): Promise<Pick<Neighbour, 'config' | 'isPrepared' | 'node'>[]> => {
  const validators = await records.machines.readNeighbours(config.id, signal);
  const configs = await Promise.all(
    validators.map((validator) => readNodesConfig({ records }, validator, signal)),
  );
  return configs.flatMap((stored) => {
    if (!stored) return [];
    const { config: other, isPrepared } = stored;
    return findNodesOnMachine(config, id, other).map((node) => ({
      config: other,
      isPrepared,
      node,
    }));
  });
};

/**
 * The same, with the state of each.
 * @throws BatonError if anything cannot be read, because an unknown neighbour may be signing.
 */
export const readNeighbours = async (
  { records, lease: leases, clock }: Pick<Sources, 'records' | 'lease' | 'clock'>,
  config: ValidatorConfig,
  id: NodeId,
  signal: AbortSignal,
): Promise<Neighbour[]> => {
  const nodes = await readNeighbourNodes({ records }, config, id, signal);
  return Promise.all(
    nodes.map(async (neighbour) => {
      const validator = neighbour.config.id;
      const [lease, report, verdict] = await Promise.all([
        leases.read(validator, signal),
        records.readReport(validator, neighbour.node, signal),
        neighbour.isPrepared
          ? readPreparedVerdict({ records, clock }, validator, signal)
          : records.readWatch(validator, homeVantage, signal).then((watched) => watched?.state),
      ]);
      return { ...neighbour, lease, report, verdict };
    }),
  );
};

/**
 * The validators that a power cut of this node would stop, for a plan. Empty if they cannot be
 * read: the plan then approves no such cut, and Fence reads them again.
 */
export const listSigningNeighbours = async (
  deps: Pick<Sources, 'records' | 'lease' | 'clock'>,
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
