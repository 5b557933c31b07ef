import type { RunSystemctl } from '../../../guard/companions/units.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';

/**
 * systemd as companion services meet it, in virtual time. Starts and stops take time, a stop replaces
 * a start, and a start without the permit succeeds and does nothing. test/system/rig checks the same
 * on a real systemd.
 */

export class FakeUnit {
  state: 'inactive' | 'activating' | 'active' | 'deactivating' | 'failed' = 'inactive';
  /** Overrides what `systemctl show` prints. */
  properties: Record<string, string> = {};
  startMs = 200;
  stopMs = 200;
  /** It exits this long after each start. */
  crashMs = Infinity;
  /** `Restart=always`. */
  restarts = false;
  invocations = 0;
  #changedMs = 0;

  enter(state: FakeUnit['state'], atMs: number): void {
    if (state === 'activating') this.invocations += 1;
    this.state = state;
    this.#changedMs = atMs;
  }

  advance(nowMs: number): void {
    const transitions = {
      activating: [this.startMs, 'active'],
      active: [this.crashMs, this.restarts ? 'activating' : 'failed'],
      deactivating: [this.stopMs, 'inactive'],
      inactive: [Infinity, 'inactive'],
      failed: [Infinity, 'failed'],
    } as const;
    for (;;) {
      const [lengthMs, next] = transitions[this.state];
      if (this.#changedMs + lengthMs > nowMs) return;
      this.enter(next, this.#changedMs + lengthMs);
    }
  }
}

export class FakeSystemd {
  readonly #clock: Clock;
  readonly #units = new Map<string, FakeUnit>();
  hasPermit = false;
  /** How long each verb takes to reach systemd. After five seconds the call is killed. */
  readonly delayMs: Record<string, number> = {};
  /** Every start and stop that was requested, as `VERB UNIT`. */
  readonly requests: string[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  unit(name: string): FakeUnit {
    const unit = this.#units.get(name) ?? new FakeUnit();
    this.#units.set(name, unit);
    unit.advance(this.#clock.monotonicMs());
    return unit;
  }

  readonly systemctl: RunSystemctl = async (args) => {
    const [verb = '', option, names = ''] = args;
    const name = args.at(-1) ?? '';
    const delayMs = this.delayMs[verb] ?? 10;
    await this.#clock.sleep(durationMs(Math.min(delayMs, 5_000)));
    if (delayMs >= 5_000) return { exitCode: 127, stdout: '' };
    const unit = this.unit(name);
    const properties: Record<string, string> = {
      Id: name,
      LoadState: 'loaded',
      ActiveState: unit.state,
      Job: unit.state.endsWith('activating') ? '7' : '',
      InvocationID: String(unit.invocations),
      DropInPaths: `/etc/systemd/system/${name}.d/baton-companion.conf`,
      After: 'basic.target system.slice',
      ...unit.properties,
    };
    if (verb === 'show') {
      const lines = names.split(',').map((key) => `${key}=${properties[key] ?? ''}\n`);
      return { exitCode: 0, stdout: lines.join('') };
    }
    if (option !== '--no-block') throw new Error(`systemctl ${verb} would wait for ${name}`);
    this.requests.push(`${verb} ${name}`);
    const nowMs = this.#clock.monotonicMs();
    if (verb === 'stop') {
      if (unit.state === 'active' || unit.state === 'activating') unit.enter('deactivating', nowMs);
      return { exitCode: 0, stdout: '' };
    }
    if (properties['LoadState'] !== 'loaded') return { exitCode: 5, stdout: '' };
    const isStopped = unit.state === 'inactive' || unit.state === 'failed';
    if (this.hasPermit && isStopped) unit.enter('activating', nowMs);
    return { exitCode: 0, stdout: '' };
  };
}
