import type { Findings } from '../../../core/health/checks.ts';
import type { Condition } from '../../../core/health/reading.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { formatDuration } from '../../../core/format.ts';
import { formatPercent } from '../../../core/view/format.ts';
import { readNumber } from '../../shared/observe/health-memory.ts';
import type { CheckInput } from './check.ts';
import type { ClusterVotes } from './cluster.ts';
import type { SolanaChain } from '../config.ts';
import type { VoteAccount } from './vote-accounts.ts';

/** Checks whether a Solana validator may vote, and whether its votes arrive in time. */

/** A move without the tower pauses the votes for 200 slots, which must not page anyone. */
const delinquentAfterMs = 120_000;
/** A healthy validator is one or two slots behind. */
export const lagSlots = { raise: 16, clear: 8 };
const laggingAfterMs = 180_000;
const delinquentShares = { raise: 0.15, clear: 0.1 };
const networkSkipRates = { raise: 0.2, clear: 0.1 };

export const getVoteLag = ({ epoch, account }: CheckInput): number =>
  Math.max(0, epoch.head - account.lastVote);

/** Why the validator has no duties, or null if it has. */
export const describeAbsence = (
  { voteAccount, identity }: SolanaChain,
  account: VoteAccount | null,
): (Condition & { readonly summary: string }) | null => {
  if (account === null) {
    return {
      severity: 'critical',
      summary: 'no such vote account',
      message: `${voteAccount} is not a vote account on this cluster.`,
      action: 'Check voteAccount, and whether the account was closed.',
    };
  }
  if (account.node !== identity) {
    return {
      severity: 'critical',
      summary: 'has another identity',
      message: `${voteAccount} belongs to the identity ${toOneLine(account.node).slice(0, 44)}, not ${identity}.`,
      action:
        'If you changed the identity, update validators.yaml. If not, secure the withdrawer key now.',
    };
  }
  if (account.stake === 0) {
    return {
      severity: 'warning',
      summary: 'no stake',
      message: `${voteAccount} has no stake in this epoch.`,
      action: 'Delegate stake to it. That takes effect when the epoch ends.',
    };
  }
  if (account.admitted) return null;
  return {
    severity: 'warning',
    summary: 'not admitted',
    message: `${voteAccount} has stake, but this epoch has not admitted it.`,
    action:
      'New stake counts one epoch later. Otherwise check its BLS key and the SOL for its admission ticket.',
  };
};

const checkDelinquent = (input: CheckInput, cluster?: ClusterVotes): Condition | null => {
  const { account, slotMs, open } = input;
  const lag = getVoteLag(input);
  if (!account.delinquent || (lag * slotMs < delinquentAfterMs && !open.has('Delinquent'))) {
    return null;
  }
  const behind =
    account.lastVote === 0
      ? 'it has never voted'
      : `its last vote is ${lag} slots (${formatDuration(lag * slotMs)}) old`;
  const others =
    cluster && cluster.delinquentShare >= delinquentShares.raise
      ? ` ${formatPercent(cluster.delinquentShare, 0)} of all stake is delinquent.`
      : '';
  return {
    severity: 'critical',
    message: `It is delinquent and earns no credits: ${behind}.${others}`,
    action:
      "Check the node and the identity's balance now. Do not start a second node while this one may still vote.",
  };
};

/** The lag counts only beyond the cluster's, so it is unknown without `cluster`. */
export const checkVotes = (input: CheckInput, cluster?: ClusterVotes): Findings => {
  const { account, epoch, slotMs, memory, open } = input;
  const Delinquent = checkDelinquent(input, cluster);
  const limit = open.has('VoteLag') ? lagSlots.clear : lagSlots.raise;
  const notLagging = { conditions: { Delinquent, VoteLag: null }, memory: { lagSince: undefined } };
  const lag = getVoteLag(input);
  if (Delinquent || lag < limit) return notLagging;
  if (!cluster) return { conditions: { Delinquent } };
  // Both votes come from one response, because the cluster moves on between two requests.
  const own = cluster.accounts.find(({ address }) => address === account.address) ?? account;
  const hasOthers = cluster.accounts.length > 1;
  const behind = hasOthers ? cluster.medianLastVote - own.lastVote : lag;
  if (behind < limit) return notLagging;
  const lagSince = readNumber(memory, 'lagSince') ?? epoch.head;
  const laggingMs = (epoch.head - lagSince) * slotMs;
  const VoteLag: Condition = {
    severity: 'warning',
    message: `Its votes are ${behind} slots behind the cluster's, and have been late for ${formatDuration(laggingMs)}. Late votes earn fewer credits.`,
    action: "Check the node's CPU, disk and network.",
  };
  const isDue = laggingMs >= laggingAfterMs || open.has('VoteLag');
  return { conditions: { Delinquent, VoteLag: isDue ? VoteLag : null }, memory: { lagSince } };
};

/** @param skipRate of all leader slots since the last check, if known. */
export const checkCluster = (
  { open }: Pick<CheckInput, 'open'>,
  { delinquentShare }: ClusterVotes,
  skipRate: number | undefined,
): Findings => {
  const level = open.has('ChainDegraded') ? 'clear' : 'raise';
  const findings = [
    delinquentShare >= delinquentShares[level] &&
      `${formatPercent(delinquentShare, 0)} of the cluster's stake is delinquent. The cluster halts at one third.`,
    skipRate !== undefined &&
      skipRate >= networkSkipRates[level] &&
      `The cluster has recently skipped ${formatPercent(skipRate, 0)} of its slots.`,
  ].filter((finding) => finding !== false);
  if (findings.length === 0) return { conditions: { ChainDegraded: null } };
  const action = "Check the cluster's announcements, and postpone restarts and moves.";
  return {
    conditions: { ChainDegraded: { severity: 'warning', message: findings.join(' '), action } },
  };
};

export const isClusterSkipping = (skipRate: number | undefined): boolean =>
  skipRate !== undefined && skipRate >= networkSkipRates.raise;
