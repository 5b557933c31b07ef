import * as z from 'zod';
import type { Condition } from '../../../core/health/reading.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import { formatDuration } from '../../../core/format.ts';
import type { Kickout, ValidatorSet } from './validators.ts';

/** Checks a NEAR pool's seat in this epoch and the next. */

const yoctoPerNear = 1e24;
const work = z.object({ produced: z.number(), expected: z.number() });
const stake = z.object({ stake_u128: z.coerce.number(), threshold_u128: z.coerce.number() });
const version = z.object({ version: z.number(), network_version: z.number() });

/** nearcore's reason, with its figures. */
export const formatKickout = ({ reason, details }: Kickout): string => {
  const name = toOneLine(reason).slice(0, 40);
  const tally = work.safeParse(details).data;
  if (tally) return `${name}, ${tally.produced} of ${tally.expected}`;
  const price = stake.safeParse(details).data;
  if (price) {
    const toNear = (yocto: number): number => Math.round(yocto / yoctoPerNear);
    return `${name}, ${toNear(price.stake_u128)} of ${toNear(price.threshold_u128)} NEAR`;
  }
  const voted = version.safeParse(details).data;
  return voted ? `${name}, ${voted.version} instead of ${voted.network_version}` : name;
};

export interface SeatInput {
  readonly account: string;
  readonly set: ValidatorSet;
  /** Why it was last kicked out, if that is known. */
  readonly kickout: string | undefined;
}

const applyAgain =
  'Remove the cause, then call ping on the pool. A seat follows two epochs after that.';
const applied = 'It has applied for a seat again. Keep the node running.';

/** @param epochEndsInMs undefined if the epoch's length is unknown. */
export const describeLeaving = (
  { account, set, kickout }: SeatInput,
  epochEndsInMs: number | undefined,
): Condition => {
  const when =
    epochEndsInMs === undefined ? '' : `, which begins in ${formatDuration(epochEndsInMs)}`;
  const reason = kickout === undefined ? '' : ` It was kicked out: ${kickout}.`;
  const hasApplied = set.proposals.includes(account);
  return {
    severity: hasApplied || kickout === 'Unstaked' ? 'warning' : 'critical',
    message: `It has no seat in the next epoch${when}.${reason}`,
    action: hasApplied ? applied : applyAgain,
  };
};

export const describeAbsence = ({ account, set, kickout }: SeatInput): Condition => {
  const reason = kickout === undefined ? '' : ` It was kicked out: ${kickout}.`;
  const message = `It is not a validator in this epoch, and earns nothing.${reason}`;
  if (set.next?.includes(account)) {
    return {
      severity: 'info',
      message: `${message} It has a seat in the next one.`,
      action: 'Make sure that the node is synced before then.',
    };
  }
  if (set.proposals.includes(account)) return { severity: 'warning', message, action: applied };
  if (kickout === undefined) {
    const action = "Check accountId and the pool's stake, then call ping on the pool.";
    return { severity: 'warning', message, action };
  }
  return { severity: kickout === 'Unstaked' ? 'warning' : 'critical', message, action: applyAgain };
};

export const slashed: Condition = {
  severity: 'critical',
  message: 'The chain marks it as slashed.',
  action: 'Stop every node that has its key, and find out which of them signed twice.',
};
