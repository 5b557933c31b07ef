import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { getPowerConfig, isProviderPower, type ProviderPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import { maySignThere, type Neighbour } from '../../core/failover/fencing/neighbours.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { readNeighbours } from './neighbours.ts';
import type { Sources } from './sources.ts';
import { requireNodesConfig } from './validator.ts';

export interface TestCut {
  readonly config: ValidatorConfig;
  readonly lease: Lease | undefined;
  readonly node: NodeConfig;
  readonly power: ProviderPower;
  /** Every validator that has a node on the machine. */
  readonly users: readonly Neighbour[];
  readonly validators: readonly ValidatorId[];
}

const needsMachine = (user: Neighbour): boolean =>
  maySignThere(user) || (user.lease !== undefined && user.lease.phase !== 'HELD');

/**
 * Checks that this node's power may be cut for a test.
 * @throws BatonError InputInvalid, unless it has a provider's switch and is a standby of every
 * validator on its machine.
 */
export const requireTestCut = async (
  sources: Pick<Sources, 'records' | 'lease' | 'clock'>,
  {
    validator,
    node: name,
  }: { readonly validator?: ValidatorId | undefined; readonly node?: string | undefined },
  signal: AbortSignal,
): Promise<TestCut> => {
  const refuse = (message: string, fix: string): BatonError =>
    new BatonError('InputInvalid', message, { field: '--cut-power', fix });
  if (validator === undefined || name === undefined) {
    throw refuse(
      '--cut-power needs a validator and a node',
      'baton fence-test VALIDATOR --node NODE --cut-power',
    );
  }
  const { config, isPrepared } = await requireNodesConfig(sources, validator, signal);
  const node = config.nodes.find((entry) => entry.id === name || entry.name === name);
  if (!node) throw refuse(`${validator} has no node ${name}`, `baton status ${validator}`);
  const power = getPowerConfig(node);
  if (!isProviderPower(power)) {
    throw refuse(
      `${node.name} has no switch of a hosting provider, and only those need a real cut`,
      `baton fence-test ${validator} --node ${node.name}`,
    );
  }
  const [lease, report, neighbours] = await Promise.all([
    isPrepared ? undefined : sources.lease.read(validator, signal),
    sources.records.readReport(validator, node.id, signal),
    readNeighbours(sources, config, node.id, signal),
  ]);
  const users = [
    { config, isPrepared, node: node.id, lease, report, verdict: undefined },
    ...neighbours,
  ];
  const blocker = users.find(needsMachine);
  if (blocker) {
    const { id } = blocker.config;
    if (!maySignThere(blocker)) throw refuse(`${id} is being moved`, `baton status ${id}`);
    throw refuse(
      `${id} may be signing on ${node.name}, so its power stays on`,
      blocker.isPrepared
        ? `Protect ${id} first, then: baton drain ${node.name}`
        : `baton drain ${node.name}`,
    );
  }
  return {
    config,
    lease,
    node,
    power,
    users,
    validators: [...new Set(users.map((user) => user.config.id))],
  };
};
