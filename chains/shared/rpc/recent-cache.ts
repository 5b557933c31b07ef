/** A few minutes of blocks. */
const maxEntries = 200;

/**
 * What one vantage has shown in earlier rounds and cannot change, such as a block by its hash. The
 * oldest entry is dropped even if it is in use, so that a wrong response does not last.
 */
export class RecentCache {
  readonly #values = new Map<string, unknown>();

  /** Keeps neither failures nor pending requests, which belong to their round. */
  async get<T>(key: string, load: () => Promise<T>): Promise<T> {
    if (this.#values.has(key)) return this.#values.get(key) as T;
    const value = await load();
    this.#values.set(key, value);
    const [oldest = key] = this.#values.keys();
    if (this.#values.size > maxEntries) this.#values.delete(oldest);
    return value;
  }
}
