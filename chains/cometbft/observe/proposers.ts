import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import type { Commit } from '../protocol/commit.ts';
import { readSet, type SetMember } from './vantage-rpc.ts';

/**
 * No response names a proposer that missed its turn, but the order follows from the validator set.
 * In each round every member's priority rises by its voting power. The highest proposes, and its
 * priority falls by the total power.
 */

/** More rounds than this mean that the network was in trouble, and not the proposers. */
const maxRounds = 10;

const predictProposers = (set: readonly SetMember[], rounds: number): string[] => {
  const members = set
    .map(({ address, voting_power: power = 0, proposer_priority: priority = 0 }) => ({
      address,
      power,
      priority,
    }))
    // The lower address wins a tie.
    .sort((left, right) => (left.address < right.address ? -1 : 1));
  const totalPower = members.reduce((sum, { power }) => sum + power, 0);
  return Array.from({ length: rounds }, () => {
    for (const member of members) member.priority += member.power;
    const next = members.reduce((best, member) =>
      member.priority > best.priority ? member : best,
    );
    next.priority -= totalPower;
    return next.address;
  });
};

/**
 * The validators whose turn came before that of the block's proposer. Empty unless the predicted
 * order leads to that proposer: the set may have changed, or a fork may choose in another way.
 */
export const readSkippedProposers = (
  endpoint: Endpoint,
  { height, round, proposer }: Commit,
): Promise<readonly string[]> =>
  endpoint.cache.once(`skipped proposers ${height}`, async () => {
    if (round > maxRounds || height < 2) return [];
    const order = predictProposers(await readSet(endpoint, height - 1), round + 1);
    return order.slice(0, Math.max(0, order.indexOf(proposer)));
  });
