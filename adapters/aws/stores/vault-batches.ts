import { hashJson } from '../../../core/canonical.ts';
import { listBoxes, type Batch, type Vault } from './vault.ts';

/** A set of keys in several boxes. See docs/contributing/design.md#batches-of-keys. */

/** DynamoDB's limit is 409,600 bytes, and it counts less than JSON does. */
const maxBytes = 390_000;

export const listHeldKeys = (batches: readonly Pick<Batch, 'publicKeys'>[]): string[] => [
  ...new Set(batches.flatMap(({ publicKeys }) => publicKeys)),
];

/** Leaves room to list every key as removed, so that a removal always fits. */
export const fitsInVault = (batches: readonly Batch[]): boolean =>
  JSON.stringify([batches, listHeldKeys(batches)]).length <= maxBytes;

/** @param current the keys of a vault that has no `batches`. */
export const listBatches = (
  { box, dataKey, batches }: Vault,
  current: readonly string[] = [],
): Batch[] => [
  { box, dataKey, publicKeys: batches?.first ?? [...current] },
  ...(batches?.further ?? []),
];

/** Omits each batch that holds none of `current`. The batches must hold all of those keys. */
export const joinBatches = (
  batches: readonly Batch[],
  current: readonly string[],
): Pick<Vault, 'box' | 'dataKey' | 'batches'> => {
  const wanted = new Set(current);
  const kept = batches.filter(({ publicKeys }) => publicKeys.some((key) => wanted.has(key)));
  const [first, ...further] = kept;
  if (!first) throw new Error('no batch holds a current key');
  const { publicKeys, ...box } = first;
  const removed = listHeldKeys(kept).filter((key) => !wanted.has(key));
  if (further.length + removed.length === 0) return box;
  return { ...box, batches: { first: publicKeys, further, removed } };
};

export const hashBoxes = (record: Vault): string => hashJson(listBoxes(record));

/** What `seal --add` has staged. Empty if the boxes that it built on have changed since. */
export const listAddedBatches = (sealed: Vault, staged: Vault | undefined): Batch[] =>
  staged?.addsTo === hashBoxes(sealed) ? listBatches(staged).slice(listBoxes(sealed).length) : [];
