import type { Ordered, Sightings } from '../../adapters/power/switch.ts';

/** What every process of a test has seen together. */
export class SeenOn implements Sightings {
  readonly #seen = new Set<string>();
  /** The table gives no answer. */
  broken = false;

  #nameOf({ validator, node, term, part }: Ordered): string {
    if (this.broken) throw new Error('no answer');
    return [validator, node, term, part].join('/');
  }

  async note(of: Ordered): Promise<void> {
    this.#seen.add(this.#nameOf(of));
  }

  async has(of: Ordered): Promise<boolean> {
    return this.#seen.has(this.#nameOf(of));
  }
}
