import { levels } from '../problems/kinds.ts';
import type { ValidatorStatus } from './status.ts';
import { pluralize } from '../format.ts';

/**
 * The view of the whole fleet: a headline, then the validators that need attention, grouped by
 * cause.
 */

export const needsAttention = ({ level }: ValidatorStatus): boolean =>
  level === 'act' || level === 'look';

/** Lower is worse. Within a level, pending requests come first, then validators that are down. */
export const getSeverityRank = ({ level, waits, health }: ValidatorStatus): number =>
  4 * levels.indexOf(level) + (waits ? 0 : 2) + (health === 'failing' ? 0 : 1);

const collator = new Intl.Collator('en', { numeric: true });
export const byName = (a: ValidatorStatus, b: ValidatorStatus): number =>
  collator.compare(a.validator, b.validator);
export const worstFirst = (a: ValidatorStatus, b: ValidatorStatus): number =>
  getSeverityRank(a) - getSeverityRank(b) || byName(a, b);

const isSigning = ({ health, phase }: ValidatorStatus): boolean =>
  health === 'healthy' && phase !== 'FENCING' && phase !== 'FENCED';

export const fleetHeadline = (all: readonly ValidatorStatus[]): string => {
  const [first] = all;
  if (!first) return 'No validator is configured.';
  if (all.length === 1) return first.headline;
  const tally = (
    predicate: (status: ValidatorStatus) => boolean,
    singular: string,
    plural: string,
  ): string | null => {
    const { length } = all.filter(predicate);
    return length === 0 ? null : `${pluralize(length, singular, plural)}.`;
  };
  const ofTotal = `of ${all.length} validators`;
  const signingSummary =
    tally(({ health }) => health === 'failing', `${ofTotal} is down`, `${ofTotal} are down`) ??
    tally(
      (status) => !isSigning(status),
      `${ofTotal} is not seen signing`,
      `${ofTotal} are not seen signing`,
    ) ??
    `All ${all.length} validators sign.`;
  const attentionSummary =
    tally(({ waits }) => waits !== null, 'waits for an answer', 'wait for an answer') ??
    tally(
      (status) => isSigning(status) && needsAttention(status),
      'that signs needs attention',
      'that sign need attention',
    );
  return attentionSummary === null ? signingSummary : `${signingSummary} ${attentionSummary}`;
};

const commonCause = (count: number, chain: string, concern: string): string =>
  `${count} validators of ${chain} are ${concern}`;

export interface Card {
  /** What the members have in common, or null for a card about one validator. */
  readonly title: string | null;
  readonly members: readonly [ValidatorStatus, ...ValidatorStatus[]];
}

/** This many validators with the same problem share a card, or a page. */
export const minGroupSize = 3;

/** Worst first. Each pending request keeps its own card, because each needs its own decision. */
export const buildCards = (all: readonly ValidatorStatus[]): Card[] => {
  const groups = Map.groupBy(all.filter(needsAttention).sort(worstFirst), (status) =>
    status.waits
      ? status.validator
      : `${status.level} ${status.chain} ${status.remarks[0]?.concern}`,
  );
  return [...groups.values()].flatMap((members): Card[] => {
    const [first, ...others] = members;
    const concern = first?.remarks[0]?.concern;
    if (!concern || members.length < minGroupSize) {
      return members.map((status) => ({ title: null, members: [status] }));
    }
    return [
      { title: commonCause(members.length, first.chain, concern), members: [first, ...others] },
    ];
  });
};
