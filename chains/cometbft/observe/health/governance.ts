import { formatDuration } from '../../../../core/format.ts';
import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition } from '../../../../core/health/reading.ts';
import { dayMs, formatUtc } from '../../../../core/safety/time.ts';
import { findVoter, hasVoted, readOpenProposals, type Proposal } from '../sdk/governance.ts';
import { required } from './attempt.ts';
import type { CheckContext } from './context.ts';
import { noStake, readStake } from './seat.ts';

/**
 * Warns of a proposal that closes within a day without the validator's vote. The alert shows no
 * titles: anyone can submit a proposal, and some advertise phishing sites.
 */

/** Each costs a request. */
const maxProposals = 30;

const isClosing = ({ endMs }: Proposal, nowMs: number): boolean => endMs - nowMs <= dayMs;

/** Names the later proposals too, because an alert that is still open is not sent again. */
const describeUnvoted = (
  [first, ...later]: readonly Proposal[],
  { voter, nowMs }: { readonly voter: string; readonly nowMs: number },
): Condition | null => {
  if (!first || !isClosing(first, nowMs)) return null;
  const list = later.map(({ id, endMs }) => `${id} (until ${formatUtc(endMs)})`).join(', ');
  const others = list && ` Its vote is also missing on ${list}.`;
  return {
    severity: 'warning',
    message: `It has not voted on proposal ${first.id}, which closes in ${formatDuration(first.endMs - nowMs)}.${others}`,
    action: `Send "tx gov vote ${first.id}" from ${voter} before ${formatUtc(first.endMs)}.`,
  };
};

/** For a validator in the active set: no other's vote counts for its delegators. */
export const checkGovernance = async (context: CheckContext): Promise<Findings> => {
  const { endpoint, facts, nowMs } = context;
  if (required(facts.set).seats === 0) return noStake;
  if (facts.period > 0 && context.memory['governance'] === facts.period) return {};
  const listed = await readOpenProposals(endpoint);
  if (!listed) return { skipped: 'the chain has no governance module' };
  const memory = { governance: facts.period };
  const proposals = listed.filter(({ endMs }) => endMs > nowMs).slice(0, maxProposals);
  if (!proposals.some((proposal) => isClosing(proposal, nowMs))) {
    return { conditions: { GovernanceVoteDue: null }, memory };
  }
  const stake = await readStake(context);
  if (!stake) return noStake;
  const voter = await findVoter(endpoint, stake.own.operator);
  const unvoted: Proposal[] = [];
  for (const proposal of proposals) {
    if (!(await hasVoted(endpoint, proposal, voter))) unvoted.push(proposal);
  }
  return { conditions: { GovernanceVoteDue: describeUnvoted(unvoted, { voter, nowMs }) }, memory };
};
