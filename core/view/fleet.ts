import { type Concern, levels } from './remarks.ts';
import type { ValidatorStatus } from './status.ts';
import { counted } from './words.ts';

/**
 * The whole fleet: one or two sentences, then those that need attention, grouped by their cause.
 */

export const needsAttention = ({ level }: ValidatorStatus): boolean =>
  level === 'act' || level === 'look';

/** Lower is worse. Within a level, a question comes first, then what is down. */
export const rankOf = ({ level, waits, health }: ValidatorStatus): number =>
  4 * levels.indexOf(level) + (waits ? 0 : 2) + (health === 'failing' ? 0 : 1);

const names = new Intl.Collator('en', { numeric: true });
export const byName = (a: ValidatorStatus, b: ValidatorStatus): number =>
  names.compare(a.validator, b.validator);
export const worstFirst = (a: ValidatorStatus, b: ValidatorStatus): number =>
  rankOf(a) - rankOf(b) || byName(a, b);

const isSigning = ({ health, phase }: ValidatorStatus): boolean =>
  health === 'healthy' && phase !== 'FENCING' && phase !== 'FENCED';

export const fleetHeadline = (all: readonly ValidatorStatus[]): string => {
  const [first] = all;
  if (!first) return 'No validator is configured.';
  if (all.length === 1) return first.headline;
  const tally = (
    is: (one: ValidatorStatus) => boolean,
    one: string,
    many: string,
  ): string | null => {
    const { length } = all.filter(is);
    return length === 0 ? null : `${counted(length, one, many)}.`;
  };
  const of = `of ${all.length} validators`;
  const signs =
    tally(({ health }) => health === 'failing', `${of} is down`, `${of} are down`) ??
    tally((one) => !isSigning(one), `${of} is not seen signing`, `${of} are not seen signing`) ??
    `All ${all.length} validators sign.`;
  const more =
    tally(({ waits }) => waits !== null, 'waits for an answer', 'wait for an answer') ??
    tally(
      (one) => isSigning(one) && needsAttention(one),
      'that signs needs attention',
      'that sign need attention',
    );
  return more === null ? signs : `${signs} ${more}`;
};

export const commonCause = (count: number, chain: string, concern: Concern): string =>
  `${count} validators of ${chain} are ${concern}`;

export interface Card {
  /** What they have in common; null for a card about one validator. */
  readonly title: string | null;
  readonly members: readonly [ValidatorStatus, ...ValidatorStatus[]];
}

/** So many validators of one chain with one concern share a card, and a page. */
export const fewestInCommon = 3;

/** Worst first. Each question keeps its own card, because each needs its own answer. */
export const cardsOf = (all: readonly ValidatorStatus[]): Card[] => {
  const groups = Map.groupBy(all.filter(needsAttention).sort(worstFirst), (one) =>
    one.waits ? one.validator : `${one.level} ${one.chain} ${one.remarks[0]?.concern}`,
  );
  return [...groups.values()].flatMap((members): Card[] => {
    const [first, ...others] = members;
    const concern = first?.remarks[0]?.concern;
    if (!concern || members.length < fewestInCommon) {
      return members.map((one) => ({ title: null, members: [one] }));
    }
    return [
      { title: commonCause(members.length, first.chain, concern), members: [first, ...others] },
    ];
  });
};
