import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { mapAll } from '../../os/map-concurrently.ts';
import { listItemNames } from './item-names.ts';
import { itemKeys, putItem, readParsed, unreachable, type Table } from './items.ts';
import { listHeldKeys } from './vault-batches.ts';
import { vault, type Batch } from './vault.ts';

/**
 * The sealed boxes that `apply` has taken out of use. Only a move that was approved with their
 * keys still gives them to a node.
 * See docs/contributing/design.md#batches-of-keys.
 */

const unusedBox = z.strictObject({
  /** The box as a vault of its own. */
  sealed: vault.omit({ batches: true, addsTo: true }),
  /** For a set of keys: what the box holds, and its index among the vault's boxes. */
  batch: z.strictObject({ publicKeys: z.array(z.string()), index: z.number() }).optional(),
});
export type UnusedBox = z.infer<typeof unusedBox>;

/** Empty once it is erased: a custodian may put items, but not delete them. */
const item = z.strictObject({ unused: unusedBox.optional() });

const maxConcurrentRequests = 20;

const toItemKey = (validator: ValidatorId, { sealed }: UnusedBox): string =>
  itemKeys.unusedBox(validator, hashJson(sealed.box));

export class UnusedBoxes {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** @param hashes those of the boxes. One that was never set aside, or is erased, is left out. */
  async read(
    validator: ValidatorId,
    hashes: readonly string[],
    signal?: AbortSignal,
  ): Promise<UnusedBox[]> {
    const items = await mapAll(hashes, maxConcurrentRequests, (hash) =>
      readParsed(this.#table, itemKeys.unusedBox(validator, hash), item, signal),
    );
    return items.flatMap((stored) => stored?.unused ?? []);
  }

  /** Scans the table. */
  async list(validator: ValidatorId): Promise<UnusedBox[]> {
    const prefix = itemKeys.unusedBox(validator, '');
    const names = await listItemNames(this.#table, { prefix }).catch((cause: unknown) => {
      throw unreachable(`list the unused keys of ${validator}`, cause);
    });
    return this.read(
      validator,
      names.toSorted().map((name) => name.slice(prefix.length)),
    );
  }

  async add(validator: ValidatorId, boxes: readonly UnusedBox[]): Promise<void> {
    await mapAll(boxes, maxConcurrentRequests, (unused) =>
      putItem(this.#table, toItemKey(validator, unused), { unused }, null),
    );
  }

  async erase(validator: ValidatorId, boxes: readonly UnusedBox[]): Promise<void> {
    await mapAll(boxes, maxConcurrentRequests, (unused) =>
      putItem(this.#table, toItemKey(validator, unused), {}, null),
    );
  }
}

type UnusedBatch = UnusedBox & { readonly batch: NonNullable<UnusedBox['batch']> };

/** The boxes that supply the missing keys. Nodes get whole boxes, so those with fewer unlisted keys win. */
export const selectUnused = (
  unused: readonly UnusedBox[],
  keys: { readonly listed: readonly string[]; readonly missing: readonly string[] },
): UnusedBatch[] => {
  const listed = new Set(keys.listed);
  const missing = new Set(keys.missing);
  const countUnlisted = ({ batch }: UnusedBatch): number =>
    batch.publicKeys.filter((key) => !listed.has(key)).length;
  const candidates = unused
    .filter((box): box is UnusedBatch => box.batch !== undefined)
    .toSorted((a, b) => countUnlisted(a) - countUnlisted(b));
  const selected: UnusedBatch[] = [];
  for (const candidate of candidates) {
    const { publicKeys } = candidate.batch;
    if (publicKeys.some((key) => missing.has(key))) selected.push(candidate);
    for (const key of publicKeys) missing.delete(key);
  }
  return selected;
};

/**
 * Each box returns to its index, and displaces those that it makes redundant. An `undo` thus yields
 * exactly the earlier vault, and a holder that still has that one needs no new term.
 */
export const restoreBatches = (
  existing: readonly Batch[],
  restored: readonly UnusedBatch[],
  listed: readonly string[],
): Batch[] => {
  const supplied = new Set(listHeldKeys(restored.map(({ batch }) => batch)));
  const needed = new Set(listed.filter((key) => !supplied.has(key)));
  const batches = existing.filter(({ publicKeys }) => publicKeys.some((key) => needed.has(key)));
  for (const { sealed, batch } of restored.toSorted((a, b) => a.batch.index - b.batch.index)) {
    const { box, dataKey } = sealed;
    batches.splice(batch.index, 0, { box, dataKey, publicKeys: batch.publicKeys });
  }
  return batches;
};
