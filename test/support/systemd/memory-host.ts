import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { UnitDefinition } from '../../../local/systemd/definition.ts';
import type { After, Properties, SystemdHost } from '../../../local/systemd/host.ts';
import { runSystemctl, type SystemctlResult } from '../../../local/systemd/systemctl.ts';
import { Systemd } from '../../../local/systemd/systemd.ts';

/** The model of systemd on a machine whose files are in memory, and whose programs a test plays. */
export class MemoryHost implements SystemdHost {
  readonly boot = 1;
  readonly systemd: Systemd = new Systemd(this);
  readonly files = new Set<string>();
  /** By unit: what `systemctl show` prints instead, for states that the model cannot reach. */
  readonly overrides = new Map<string, Properties>();
  readonly spawn: SystemdHost['spawn'];
  readonly #clock: Clock | undefined;
  readonly #definitions = new Map<string, UnitDefinition>();
  readonly #masks = new Set<string>();

  /** Without a clock, time stands still. */
  constructor(spawn: SystemdHost['spawn'], clock?: Clock) {
    this.spawn = spawn;
    this.#clock = clock;
  }

  define(unit: string, text: string, dropIns: Readonly<Record<string, string>> = {}): void {
    const files = Object.entries(dropIns).map(([name, dropIn]) => ({
      path: `/etc/systemd/system/${unit}.d/${name}`,
      text: dropIn,
    }));
    const path = `/usr/lib/systemd/system/${unit}`;
    this.#definitions.set(unit, new UnitDefinition([{ path, text }, ...files]));
  }

  systemctl(...args: readonly string[]): Promise<SystemctlResult> {
    return new Promise((resolve) => runSystemctl(this.systemd, args, resolve));
  }

  readonly after: After = (lengthMs, action) => {
    if (lengthMs !== Infinity) void this.#clock?.sleep(durationMs(lengthMs)).then(action);
  };

  nowMs(): number {
    return this.#clock?.monotonicMs() ?? 0;
  }

  readUnit(unit: string): UnitDefinition {
    if (this.#masks.has(unit)) return UnitDefinition.masked;
    return this.#definitions.get(unit) ?? UnitDefinition.missing;
  }

  setMask(unit: string, isMasked: boolean): boolean {
    if (isMasked) this.#masks.add(unit);
    else this.#masks.delete(unit);
    return true;
  }

  exists(path: string): boolean {
    return this.files.has(path);
  }

  getProperties(unit: string): Properties {
    return this.overrides.get(unit) ?? {};
  }
}
