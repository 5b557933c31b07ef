/** Compares published messages, and finds those that the chain would slash. */

export interface PublishedVote {
  readonly kind: 'vote';
  readonly by: string;
  /** Who voted: the validator's index. */
  readonly validator: number;
  readonly slot: number;
  readonly source: number;
  readonly target: number;
  /** All of its data, which distinguishes it from another vote. */
  readonly data: string;
}
export interface PublishedBlock {
  readonly kind: 'block';
  readonly by: string;
  readonly validator: number;
  readonly slot: number;
  readonly data: string;
}
export type PublishedDuty = PublishedVote | PublishedBlock;

export interface Conflict {
  readonly kind: 'double vote' | 'surround' | 'two blocks';
  readonly validator: number;
  readonly sentence: string;
}

const votesConflict = (a: PublishedVote, b: PublishedVote): Conflict['kind'] | null => {
  if (a.target === b.target && a.data !== b.data) return 'double vote';
  const surrounds = (outer: PublishedVote, inner: PublishedVote): boolean =>
    outer.source < inner.source && inner.target < outer.target;
  return surrounds(a, b) || surrounds(b, a) ? 'surround' : null;
};

const findConflict = (a: PublishedDuty, b: PublishedDuty): Conflict['kind'] | null => {
  if (a.kind === 'vote' && b.kind === 'vote') return votesConflict(a, b);
  return a.kind === 'block' && b.kind === 'block' && a.slot === b.slot && a.data !== b.data
    ? 'two blocks'
    : null;
};

/** Every conflicting pair of messages by one validator, from any publishers. */
export const findConflicts = (all: readonly PublishedDuty[]): Conflict[] => {
  const found: Conflict[] = [];
  const byValidator = new Map<number, PublishedDuty[]>();
  for (const duty of all) {
    const before = byValidator.get(duty.validator) ?? [];
    for (const other of before) {
      const kind = findConflict(other, duty);
      if (kind !== null) {
        found.push({
          kind,
          validator: duty.validator,
          sentence: `${kind} of validator ${duty.validator}: slot ${other.slot} by ${other.by}, slot ${duty.slot} by ${duty.by}`,
        });
      }
    }
    byValidator.set(duty.validator, [...before, duty]);
  }
  return found;
};
