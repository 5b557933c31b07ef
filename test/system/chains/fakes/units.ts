import type { Units } from '../../../../chains/shared/node/node.ts';

/** systemd for one fake node. It has one unit, and reports it down only if the node is. */

export interface UnitProcess {
  readonly up: boolean;
  start(): Promise<void>;
  stop(): Promise<void>;
}

export class NodeUnits implements Units {
  readonly #unit: string;
  readonly #machine: UnitProcess;
  /** `stop` does nothing, as with a daemon that hangs; `kill` still works. */
  hangs = false;
  /** systemd does not respond. */
  silent = false;
  /** The properties in its unit file. */
  readonly settings: Record<string, string> = {};
  /** If the node is down, it has ended by itself. */
  hasCrashed = false;
  starts = 0;
  kills = 0;

  constructor(unit: string, machine: UnitProcess) {
    this.#unit = unit;
    this.#machine = machine;
  }

  #known(unit: string): boolean {
    return unit === this.#unit && !this.silent;
  }

  async start(unit: string): Promise<boolean> {
    if (!this.#known(unit)) return false;
    this.starts += 1;
    this.hasCrashed = false;
    await this.#machine.start();
    return true;
  }

  async stop(unit: string): Promise<void> {
    if (this.#known(unit) && !this.hangs) await this.#machine.stop();
  }

  async kill(unit: string): Promise<void> {
    this.kills += 1;
    if (this.#known(unit)) await this.#machine.stop();
  }

  async isDown(unit: string): Promise<boolean> {
    return this.#known(unit) && !this.#machine.up;
  }

  async property(unit: string, name: string): Promise<string> {
    return (await this.properties(unit)).get(name) ?? 'unknown';
  }

  async properties(unit: string): Promise<Map<string, string>> {
    if (!this.#known(unit)) return new Map();
    const down = this.hasCrashed ? 'failed' : 'inactive';
    const state = {
      ActiveState: this.#machine.up ? 'active' : down,
      InvocationID: `run-${this.starts}`,
    };
    return new Map(Object.entries({ LoadState: 'loaded', ...state, ...this.settings }));
  }
}
