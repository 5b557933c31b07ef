import * as z from 'zod';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { mapAll } from '../../os/map-concurrently.ts';
import { listItemNames } from './item-names.ts';
import { itemKeys, putItem, readParsed, unreachable, type Table } from './items.ts';
import { vault } from './vault.ts';

/**
 * The sealed boxes that `apply` has taken out of use. No node receives them.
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

  /** Scans the table. */
  async list(validator: ValidatorId): Promise<UnusedBox[]> {
    const prefix = itemKeys.unusedBox(validator, '');
    const names = await listItemNames(this.#table, { prefix }).catch((cause: unknown) => {
      throw unreachable(`list the unused keys of ${validator}`, cause);
    });
    const items = await mapAll(names.toSorted(), maxConcurrentRequests, (name) =>
      readParsed(this.#table, name, item),
    );
    return items.flatMap((stored) => stored?.unused ?? []);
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
