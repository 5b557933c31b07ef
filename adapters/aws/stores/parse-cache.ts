import type { Item } from './batch.ts';

/** Caches the parsed form of items by key, so that an unchanged item is not parsed again. */
export class ParseCache<T> {
  readonly #entries = new Map<string, { readonly text: string; readonly parsed: T }>();

  /** @throws whatever `parse` throws. Failures are not cached. */
  get(pk: string, item: Item, parse: () => T): T {
    const text = JSON.stringify(item);
    const entry = this.#entries.get(pk);
    if (entry?.text === text) return entry.parsed;
    const parsed = parse();
    this.#entries.set(pk, { text, parsed });
    return parsed;
  }
}
