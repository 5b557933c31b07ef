import { validatorId, type ValidatorId } from '../../../core/safety/ids.ts';
import { listItemNames } from './item-names.ts';
import { deleteItem, itemKeys, putItem, unreachable, type Table } from './items.ts';

/**
 * The items that moves and incidents leave behind. The table can have no TTL, many of these items
 * have no date, and earlier releases reject an added field. So each gets a stamp: an empty item whose
 * key holds the day on which Prune first saw it.
 */

/** What an item belongs to. */
export type Subject =
  | { readonly kind: 'request' | 'list' | 'incident' | 'execution' | 'alert'; readonly id: string }
  | { readonly kind: 'term'; readonly validator: ValidatorId; readonly term: number };

export interface Stamp {
  /** The key of the stamped item. */
  readonly name: string;
  /** Days since 1970. */
  readonly day: number;
}

export interface Inventory {
  /** By key. */
  readonly items: ReadonlyMap<string, Subject>;
  readonly stamps: readonly Stamp[];
  /** The validators that have had a request, including retired ones. */
  readonly withRequests: readonly ValidatorId[];
}

const subjectPatterns = [
  ['request', /^(?:approval|looks)#([a-f0-9]{32})$/],
  ['list', /^batch#([a-f0-9]{12})(?:#end|#approval)?$/],
  ['incident', /^approvals##incident#([a-f0-9]{32})$/],
  // Only releases up to 0.6.0 write it.
  ['incident', /^incident#([a-f0-9]{32})#reported#/],
  ['execution', /^slack#(.+)$/],
  // Without its item, an alert that is still open may be repeated once.
  ['alert', /^watch##alert#(.+)$/],
] as const;

const findSubject = (name: string): Subject | undefined => {
  for (const [kind, pattern] of subjectPatterns) {
    const id = pattern.exec(name)?.[1];
    if (id !== undefined) return { kind, id };
  }
  const [, id, term] = /^fence#([^#]+)#(\d+)(?:#\d+|#progress)?$/.exec(name) ?? [];
  const validator = validatorId.safeParse(id).data;
  return validator && { kind: 'term', validator, term: Number(term) };
};

const parseStamp = (key: string): Stamp | undefined => {
  const [, day, name] = /^stamp#(\d+)#(.+)$/.exec(key) ?? [];
  return name === undefined ? undefined : { name, day: Number(day) };
};

export class ExpiringItems {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  async list(signal: AbortSignal): Promise<Inventory> {
    const names = await listItemNames(this.#table, { signal }).catch((cause: unknown) => {
      throw unreachable('list the items', cause);
    });
    const items = new Map<string, Subject>();
    for (const name of names) {
      const subject = findSubject(name);
      if (subject) items.set(name, subject);
    }
    return {
      items,
      stamps: names.flatMap((name) => parseStamp(name) ?? []),
      withRequests: names.flatMap(
        (name) => validatorId.safeParse(/^approvals#(.+)$/.exec(name)?.[1]).data ?? [],
      ),
    };
  }

  async addStamp({ day, name }: Stamp, signal: AbortSignal): Promise<void> {
    await putItem(this.#table, itemKeys.stamp(day, name), {}, null, signal);
  }

  deleteStamp({ day, name }: Stamp, signal: AbortSignal): Promise<void> {
    return deleteItem(this.#table, itemKeys.stamp(day, name), signal);
  }

  /** The stamp goes first, so that it can never date a later item with the same key. */
  async delete(stamp: Stamp, signal: AbortSignal): Promise<void> {
    await this.deleteStamp(stamp, signal);
    await deleteItem(this.#table, stamp.name, signal);
  }
}
