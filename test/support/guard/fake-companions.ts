import { durationMs, type Clock } from '../../../core/safety/time.ts';
import type { RunSystemctl } from '../../../guard/companions/units.ts';
import type { SpawnedProcess, SpawnRequest } from '../../../local/systemd/host.ts';
import { renderInstalledUnits } from '../../../local/systemd/installed.ts';
import type { Service } from '../../../local/systemd/service.ts';
import { MemoryHost } from '../systemd/memory-host.ts';

/** Companion services on the model of systemd, with the installer's drop-in. */

const permit = '/run/baton-companions/hub-1/open';
const { 'companion.conf': dropIn = '' } = renderInstalledUnits({
  validator: 'hub-1',
  unit: 'x.service',
  kind: 'systemd',
  hasCompanions: true,
});

export class FakeCompanion {
  /** Overrides what `systemctl show` prints. */
  properties: Record<string, string> = {};
  startMs = 200;
  stopMs = 200;
  /** It exits this long after it is ready. */
  crashMs = Infinity;
  readonly service: Service;
  readonly #host: MemoryHost;
  #onReady = (): void => undefined;

  constructor(name: string, host: MemoryHost) {
    this.#host = host;
    this.service = host.systemd.getService(name);
    this.configure('');
  }

  get state(): string {
    return this.service.activeState;
  }

  get invocations(): number {
    return this.service.invocations;
  }

  configure(settings: string): void {
    const text = `[Service]\nType=notify\nTimeoutStartSec=40\nExecStart=/bin/companion\n${settings}`;
    this.#host.define(this.service.name, text, { 'baton-companion.conf': dropIn });
  }

  /** It runs at once, as if it had been started under an earlier permit. */
  launch(): void {
    const { files, systemd } = this.#host;
    const hadPermit = files.has(permit);
    files.add(permit);
    systemd.enqueue('start', this.service.name);
    this.#onReady();
    if (!hadPermit) files.delete(permit);
  }

  spawn({ onReady, onExit }: SpawnRequest): SpawnedProcess {
    const { after } = this.#host;
    this.#onReady = onReady;
    after(this.startMs, onReady);
    after(this.startMs + this.crashMs, () => onExit(1));
    return {
      pid: 7,
      signal: (name) => (name === 'SIGKILL' ? onExit(name) : after(this.stopMs, () => onExit(0))),
    };
  }
}

export class CompanionMachine {
  /** How long each verb takes to reach systemd. After five seconds the call is killed. */
  readonly delayMs: Record<string, number> = {};
  /** Every start and stop that was requested, as `VERB UNIT`. */
  readonly requests: string[] = [];
  readonly #clock: Clock;
  readonly #host: MemoryHost;
  readonly #units = new Map<string, FakeCompanion>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#host = new MemoryHost((request) => this.unit(request.unit).spawn(request), clock);
  }

  get hasPermit(): boolean {
    return this.#host.exists(permit);
  }

  set hasPermit(isGranted: boolean) {
    if (isGranted) this.#host.files.add(permit);
    else this.#host.files.delete(permit);
  }

  unit(name: string): FakeCompanion {
    const unit = this.#units.get(name) ?? new FakeCompanion(name, this.#host);
    this.#units.set(name, unit);
    return unit;
  }

  readonly systemctl: RunSystemctl = async (args) => {
    const [verb = '', option] = args;
    const name = args.at(-1) ?? '';
    const delayMs = this.delayMs[verb] ?? 10;
    await this.#clock.sleep(durationMs(Math.min(delayMs, 5_000)));
    if (delayMs >= 5_000) return { exitCode: 127, stdout: '' };
    const { properties } = this.unit(name);
    this.#host.overrides.set(name, properties);
    // A unit that is not loaded cannot start, whatever the reason.
    this.#host.setMask(name, 'LoadState' in properties);
    if (verb !== 'show') {
      if (option !== '--no-block') throw new Error(`systemctl ${verb} would wait for ${name}`);
      this.requests.push(`${verb} ${name}`);
    }
    return this.#host.systemctl(...args);
  };
}
