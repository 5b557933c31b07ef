import { endClaim } from '../../../../core/safety/lease.ts';
import { homeVantage } from '../../../../core/watch/shard.ts';
import { requireAdviceWorks } from '../advice.ts';
import type { Deployment } from '../checks/exemptions.ts';
import { checkLiveness, type Liveness } from '../checks/liveness.ts';
import type { Shared, Stack } from './stack.ts';
import { firstId, secondId, watchedKey } from './validators.ts';

/** The liveness check of an operator run, for whatever the operator has left enrolled. */

/** Retired validators, ended leases and active-active validators have nothing to fail over. */
const listDeployments = ({ chain }: Shared, stack: Stack): Deployment[] =>
  [firstId, secondId].flatMap((id) => {
    const config = stack.config(id);
    const lease = stack.lease(id);
    if (config?.custody !== 'release' || !lease || lease.claim === endClaim) return [];
    const { machines, table, ec2, lambda, topic } = stack;
    const executions = stack.states.listExecutions(id);
    // No approver denies in these runs, so the time of the last signature does not matter.
    const signer = { publicKey: watchedKey(config), lastSignedMs: 0 };
    const name = `${id} in stack ${stack.name}`;
    const isHolderRekeyed = stack.rekeyedIn.get(lease.holder) === lease.releasedTerm;
    const facts = { machines, table, executions, ec2, lambda, topic, chain, isHolderRekeyed };
    return [{ name, config, lease, releases: stack.releases(id), ...facts, ...signer }];
  });

export const requireRecovery = async (
  shared: Shared,
  stacks: readonly Stack[],
  folder: string,
): Promise<Liveness[]> => {
  const { scheduler, checker, machines, log } = shared;
  for (const stack of stacks) {
    if (listDeployments(shared, stack).length > 0) stack.startWatch(homeVantage);
  }
  const run = {
    scheduler,
    checker,
    inspect: () => stacks.flatMap((stack) => listDeployments(shared, stack)),
    afterEach: () => checker.checkSigners(machines),
    log,
  };
  const results = await checkLiveness(run);
  for (const stack of stacks) {
    for (const first of listDeployments(shared, stack)) {
      const inspect = (): Deployment =>
        listDeployments(shared, stack).find(({ name }) => name === first.name) ?? first;
      const { operators, lambda } = stack;
      await requireAdviceWorks(run, { operators, lambda, folder, inspect });
    }
  }
  return results;
};
