import type { PowerTarget, PowerOnLog } from '../../adapters/power/switch.ts';

/** An in-memory log of the machines seen powered on, shared by all processes of a test. */
export class FakePowerOnLog implements PowerOnLog {
  readonly #seen = new Set<string>();
  /** If true, the table does not respond. */
  broken = false;

  #toKey({ validator, node, term, part }: PowerTarget): string {
    if (this.broken) throw new Error('no answer');
    return [validator, node, term, part].join('/');
  }

  async record(target: PowerTarget): Promise<void> {
    this.#seen.add(this.#toKey(target));
  }

  async has(target: PowerTarget): Promise<boolean> {
    return this.#seen.has(this.#toKey(target));
  }
}
