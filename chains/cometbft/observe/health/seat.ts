import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition, ValidatorStatus } from '../../../../core/health/reading.ts';
import { formatPercent } from '../../../../core/view/format.ts';
import { readNumber } from '../../../shared/observe/health-memory.ts';
import { readStakingSet, type StakingSet, type StakingValidator } from '../sdk/staking.ts';
import { required } from './attempt.ts';
import { requireCurrentState, type CheckContext } from './context.ts';

/** The validator's rank by stake, and how safe its seat is. */

/** Near the edge: in the last part of a full set, with little more stake than the last seat. */
const edge = { raise: { rank: 0.9, lead: 0.1 }, clear: { rank: 0.85, lead: 0.15 } };

export interface Stake extends Pick<StakingSet, 'ranked'> {
  readonly own: Readonly<StakingValidator>;
  readonly seats: number;
}

export const noStake: Findings = { skipped: 'no staking module lists the validator' };

/** Null unless a staking module decides the set, and lists the validator. */
export const readStake = async (context: CheckContext): Promise<Stake | null> => {
  const { seats } = required(context.facts.set);
  const set = seats > 0 ? await readStakingSet(context.endpoint) : null;
  if (!set) return null;
  requireCurrentState(set.height, context.head);
  const own = set.validators.get(context.address);
  return own ? { own, ranked: set.ranked, seats } : null;
};

const checkEdge = ({ own, ranked, seats }: Stake, isOpen: boolean): Condition | null => {
  const { rank, tokens } = own;
  const limits = isOpen ? edge.clear : edge.raise;
  // A seat that is free for a while, because its holder is jailed, does not end the alert.
  const last = ranked[seats - 1] ?? (isOpen ? ranked[seats - 2] : undefined);
  if (!last || rank <= seats * limits.rank || tokens > last.tokens * (1 + limits.lead)) return null;
  const next = ranked[seats];
  const lead = next
    ? ` The first validator outside has ${formatPercent(next.tokens / tokens)} of its stake.`
    : '';
  return {
    severity: 'warning',
    message: `It ranks ${rank} in a full set of ${seats}.${lead}`,
    action: 'Add stake before another validator takes its seat.',
  };
};

const describeRank = (rank: number, seats: number): Findings => ({
  summary: rank > seats ? `rank ${rank} for ${seats} seats` : `rank ${rank} of ${seats}`,
  gauges: { setRank: rank, setSeats: seats },
});

/** The list of all validators is large, so an active validator's rank is read once in a period. */
export const checkSeat = async (
  context: CheckContext,
  status: ValidatorStatus,
): Promise<Findings> => {
  const { facts, memory, open } = context;
  const unranked = { rank: undefined, ranked: undefined };
  const isJailed = { skipped: 'the validator is jailed', memory: unranked };
  if (status === 'jailed' || status === 'tombstoned') return isJailed;
  const isActive = status === 'active';
  if (isActive && facts.period > 0 && memory['ranked'] === facts.period) {
    const rank = readNumber(memory, 'rank');
    return rank ? describeRank(rank, required(facts.set).seats) : noStake;
  }
  const stake = await readStake(context);
  if (stake?.own.isJailed) return isJailed;
  const remembered = isActive ? { rank: stake?.own.rank, ranked: facts.period } : unranked;
  if (!stake) return { ...noStake, memory: remembered };
  return {
    ...describeRank(stake.own.rank, stake.seats),
    conditions: { NearSetEdge: isActive ? checkEdge(stake, open.has('NearSetEdge')) : null },
    memory: remembered,
  };
};
