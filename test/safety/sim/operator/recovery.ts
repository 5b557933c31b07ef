import { endClaim } from '../../../../core/safety/lease.ts';
import { homeVantage } from '../../../../core/watch/shard.ts';
import { findExemption, type Deployment } from '../exemptions.ts';
import { awaitRecovery, describeStuck, isRecovered, type Liveness } from '../liveness.ts';
import type { Shared, Stack } from './stack.ts';
import { firstId, secondId, watchedKey } from './validators.ts';

/** The liveness check of an operator run, for whatever the operator has left enrolled. */

/** Retired validators, ended leases and active-active validators have nothing to fail over. */
const listDeployments = ({ chain }: Shared, stack: Stack): Deployment[] =>
  [firstId, secondId].flatMap((id) => {
    const config = stack.config(id);
    const lease = stack.lease(id);
    if (config?.custody !== 'release' || !lease || lease.claim === endClaim) return [];
    const { machines, table, states, ec2 } = stack;
    // No approver denies in these runs, so the time of the last signature does not matter.
    const signer = { publicKey: watchedKey(config), lastSignedMs: 0 };
    return [{ config, lease, machines, table, states, ec2, chain, ...signer }];
  });

export const checkLiveness = async (
  shared: Shared,
  stacks: readonly Stack[],
): Promise<Liveness> => {
  const { scheduler, checker, machines, log } = shared;
  const listFailed = (): Deployment[] =>
    stacks
      .flatMap((stack) => listDeployments(shared, stack))
      .filter((deployment) => !isRecovered(deployment));
  for (const stack of stacks) {
    if (listDeployments(shared, stack).length > 0) stack.startWatch(homeVantage);
  }
  const liveness = await awaitRecovery({
    scheduler,
    isRecovered: () => listFailed().length === 0,
    findExemption: () => {
      const exemptions = listFailed().map(findExemption);
      return exemptions.includes(null) ? null : (exemptions[0] ?? null);
    },
    hasViolation: () => checker.violations.length > 0,
    afterEach: () => checker.checkSigners(machines),
  });
  log(`Liveness check: ${liveness.result}.`);
  if (liveness.result !== 'stuck') return liveness;
  const failed = listFailed();
  const stuck = failed.find((deployment) => findExemption(deployment) === null) ?? failed[0];
  if (stuck) checker.violate(describeStuck(stuck));
  return liveness;
};
