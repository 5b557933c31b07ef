import type { Findings } from '../../../../core/health/checks.ts';
import type { Condition, Conditions, ValidatorStatus } from '../../../../core/health/reading.ts';
import { formatUtc } from '../../../../core/safety/time.ts';
import { formatPercent } from '../../../../core/view/format.ts';
import { findSetMember } from '../vantage-rpc.ts';
import { attempt, optional, required, unknownIfFailed } from './attempt.ts';
import { maxStateLagBlocks, type CheckContext } from './context.ts';
import { readStake, type Stake } from './seat.ts';

/** Whether the validator is in the active set, and why not. */

export interface SetStatus extends Findings {
  readonly status: ValidatorStatus;
}

const none: Conditions = { Tombstoned: null, Jailed: null, NotInSet: null };

const active: SetStatus = { status: 'active', conditions: none };

const tombstoned: SetStatus = {
  status: 'tombstoned',
  summary: 'signed twice',
  conditions: {
    // An open `Jailed` stays open: the validator will never be unjailed.
    NotInSet: null,
    Tombstoned: {
      severity: 'critical',
      message:
        'The chain has slashed and tombstoned it for signing twice. It can never be unjailed.',
      action:
        'Find and stop the second signer, which may hold other keys too. Tell the delegators to redelegate.',
    },
  },
};

const jailed = (message: string, action: string): SetStatus => ({
  status: 'jailed',
  summary: 'earns no rewards',
  conditions: { ...none, Jailed: { severity: 'critical', message, action } },
});

const inactive = (summary: string, NotInSet: Condition): SetStatus => ({
  status: 'inactive',
  summary,
  conditions: { ...none, NotInSet },
});

/** The blocks that a chain may still count before a jailed validator has left the set. */
const maxBlocksAfterJail = 3;
/** The time of an old height is estimated from today's block time, which was once different. */
const ageMargin = 1.25;

/**
 * Jailing for downtime sets `jailed_until` and resets the misses. `jailed_until` stays after an
 * unjail, so it counts only if it is later than `start_height`. `index_offset` is no guide, because
 * forks of the SDK freeze it or let it wrap.
 * @param leftHeight when it left the set, if known. SDK 0.45 never advances `start_height`.
 * @returns undefined if the data leaves it open.
 */
const isJailedForDowntime = (context: CheckContext, leftHeight = 0): boolean | undefined => {
  const { facts, final, head, nowMs } = context;
  const info = optional(context.info);
  if (!info) return undefined;
  if (info.jailedUntilMs === 0 || info.missed > maxBlocksAfterJail) return false;
  const maxAgeBlocks = Math.min(
    (head - info.startHeight) / ageMargin,
    (head - leftHeight) * ageMargin,
  );
  const ageMs = (optional(final)?.timeMs ?? nowMs) - info.jailedUntilMs;
  return ageMs < maxAgeBlocks * (optional(facts.blockMs) ?? 0) ? true : undefined;
};

const describeJail = (context: CheckContext, leftHeight?: number): SetStatus => {
  const isDowntime = isJailedForDowntime(context, leftHeight);
  const info = optional(context.info);
  if (info && isDowntime) {
    return jailed(
      'The chain has jailed it for missing too many blocks.',
      `Get the node signing, then send "tx slashing unjail" from ${formatUtc(info.jailedUntilMs)} on.`,
    );
  }
  if (isDowntime === false) {
    return jailed(
      'The chain has jailed it, though not for missed blocks.',
      'Check its self-delegation, and other duties such as oracle votes. Then send "tx slashing unjail".',
    );
  }
  return jailed(
    'The chain has jailed it.',
    'Check the node, its self-delegation, and other duties such as oracle votes. Then send "tx slashing unjail".',
  );
};

const checkStake = (context: CheckContext, { own, ranked, seats }: Stake): SetStatus => {
  // It may be tombstoned too, which only its signing info shows.
  if (own.isJailed) {
    return { ...describeJail(context, own.unbondingHeight), ...unknownIfFailed(context.info) };
  }
  if (own.isBonded && own.rank <= seats) return active;
  const last = ranked[seats - 1];
  const gap = last
    ? `, with ${formatPercent(own.tokens / last.tokens)} of the last seat's stake`
    : '';
  return inactive('', {
    severity: 'warning',
    message: `It is outside the active set, and earns no rewards. It ranks ${own.rank} for ${seats} seats${gap}.`,
    action: 'Add stake, and keep the node running: it must sign as soon as it has a seat.',
  });
};

const hasSigned = ({ final, address }: CheckContext): boolean =>
  optional(final)?.signers.has(address) ?? false;

const isMember = async (context: CheckContext): Promise<boolean> => {
  const { endpoint, head, final, address } = context;
  if (hasSigned(context)) return true;
  if (optional(final)?.absent === 0) return false;
  return (await findSetMember(endpoint, head - 1, address)) !== null;
};

/** A consumer chain reports downtime to the provider, and stops counting the validator's blocks. */
const isReported = (context: CheckContext): boolean => {
  const info = optional(context.info);
  return (
    info !== undefined &&
    info.counted <= maxBlocksAfterJail &&
    context.head - info.startHeight > maxStateLagBlocks &&
    (isJailedForDowntime(context) ?? !hasSigned(context))
  );
};

const checkConsumer = async (context: CheckContext): Promise<SetStatus> => {
  if (isReported(context)) {
    return jailed(
      'This consumer chain has reported it for missing too many blocks. The provider chain jails it for that, on all its chains.',
      'Get the node signing, then send "tx slashing unjail" on the provider chain.',
    );
  }
  if (await isMember(context)) {
    const { info } = context;
    return info instanceof Error ? { status: 'active', unknown: info.message } : active;
  }
  required(context.info);
  return inactive('see the provider chain', {
    severity: 'critical',
    message: "Its key is not in this consumer chain's validator set.",
    action:
      'On the provider chain, check whether it is jailed, has opted out, or has assigned another consumer key.',
  });
};

/** Uses the staking module where it can, and otherwise the consensus set and the signing info. */
export const checkStatus = async (context: CheckContext): Promise<SetStatus> => {
  const { facts, info, open } = context;
  if (info instanceof Error ? open.has('Tombstoned') : info?.isTombstoned) return tombstoned;
  if (optional(facts.set)?.isConsumer) return checkConsumer(context);
  // The list of all validators is large, and a signature makes it unnecessary.
  if (hasSigned(context)) return active;
  const stake = await attempt(readStake(context));
  if (stake !== null && !(stake instanceof Error)) return checkStake(context, stake);
  if (await isMember(context)) return active;
  // After an unjail, the signing info stays as it was until the validator has a seat again.
  const isJailed = isJailedForDowntime(context) ?? open.has('Jailed');
  if (isJailed && !open.has('NotInSet')) {
    return { ...describeJail(context), ...unknownIfFailed(info) };
  }
  required(stake);
  required(info);
  if (required(facts.set).seats > 0 && info === undefined) {
    return inactive('no validator has this key', {
      severity: 'warning',
      message: 'No validator on this chain has this consensus key.',
      action: 'Check chain.publicKey or chain.address, which change when the key is rotated.',
    });
  }
  return inactive('has no duties', {
    severity: 'warning',
    message: 'Its key is not in the validator set.',
    action: "Check chain.publicKey or chain.address, and the chain's rules for joining the set.",
  });
};
