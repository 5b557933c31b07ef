import type { PowerTarget, PowerOnLog } from '../../adapters/power/switch.ts';

/** What every process of a test has seen together. */
export class SeenOn implements PowerOnLog {
  readonly #seen = new Set<string>();
  /** The table gives no answer. */
  broken = false;

  #nameOf({ validator, node, term, part }: PowerTarget): string {
    if (this.broken) throw new Error('no answer');
    return [validator, node, term, part].join('/');
  }

  async record(of: PowerTarget): Promise<void> {
    this.#seen.add(this.#nameOf(of));
  }

  async has(of: PowerTarget): Promise<boolean> {
    return this.#seen.has(this.#nameOf(of));
  }
}
