import { Systemctl, type CommandResult } from '../../../adapters/os/commands.ts';
import type {
  ExitStatus,
  Signal,
  SpawnedProcess,
  SpawnRequest,
} from '../../../local/systemd/host.ts';
import { MemoryHost } from './memory-host.ts';

/** A test may also start or end it directly, as an operator would. */
export interface UnitProcess {
  readonly up: boolean;
  start(): Promise<void>;
  stop(signal: Signal): Promise<void>;
}

const timedOut: CommandResult = { exitCode: 127, stdout: '' };
/** Time stands still here, so the start limit would never pass. */
const unitFile = '[Unit]\nStartLimitIntervalSec=0\n[Service]\nType=notify\nExecStart=/bin/client';

/** The real `Systemctl` on the model of systemd, whose one unit runs a test's client. */
export class NodeUnits extends Systemctl {
  /** The client ignores SIGTERM. */
  hangs = false;
  /** systemd does not respond. */
  silent = false;
  /** Further properties of the unit. */
  readonly settings: Record<string, string> = {};
  /** If the test has ended the client, that was a crash and not `systemctl stop`. */
  hasCrashed = false;
  /** The calls of `start` and `kill`. */
  starts = 0;
  kills = 0;
  readonly #host = new MemoryHost((request) => this.#spawn(request));
  readonly #unit: string;
  readonly #client: UnitProcess;
  #onExit: (status: ExitStatus) => void = () => undefined;
  /** Time stands still here, so a start or an end is over by the next call. */
  #starting: Promise<void> | undefined;
  #ending: Promise<void> | undefined;

  constructor(unit: string, client: UnitProcess) {
    super({ timeoutMs: 0, cgroupsEmpty: () => !client.up, run: (argv) => this.#run(argv) });
    this.#unit = unit;
    this.#client = client;
    this.#host.define(unit, unitFile);
    this.#host.overrides.set(unit, this.settings);
    this.#followTest();
  }

  mask(): void {
    this.#host.setMask(this.#unit, true);
  }

  /** The same calls, for callers that need not name the unit. */
  bind() {
    const unit = this.#unit;
    return {
      start: () => this.start(unit),
      stop: () => this.stop(unit),
      kill: () => this.kill(unit),
      isDown: () => this.isDown(unit),
      properties: (_: string, names: readonly string[]) => this.properties(unit, names),
    };
  }

  #spawn({ onExit, onReady }: SpawnRequest): SpawnedProcess {
    const client = this.#client;
    const onStarted = (): void => {
      onReady();
      if (!client.up) onExit(1);
    };
    this.#onExit = onExit;
    this.hasCrashed = false;
    if (client.up) onReady();
    else this.#starting = client.start().then(onStarted, () => onExit(1));
    const signal = (name: Signal): void => {
      if (!client.up) onExit(name);
      else if (name === 'SIGKILL' || !this.hangs) {
        this.#ending = client.stop(name).then(() => onExit(name));
      }
    };
    return { pid: 7, signal };
  }

  /** Tells the model what the test has done to the client since the last call. */
  #followTest(): void {
    const { systemd } = this.#host;
    const { isStopped, activeState } = systemd.getService(this.#unit);
    if (this.#client.up) {
      if (isStopped) systemd.enqueue('start', this.#unit);
    } else if (activeState === 'active') {
      if (this.hasCrashed) this.#onExit(1);
      else systemd.enqueue('stop', this.#unit);
    }
  }

  async #run([, ...args]: readonly string[]): Promise<CommandResult> {
    const [verb] = args;
    if (this.silent) return timedOut;
    if (verb === 'start') this.starts += 1;
    if (verb === 'kill') this.kills += 1;
    this.#followTest();
    const result = this.#host.systemctl(...args);
    if (verb === 'start') await this.#starting;
    if (verb === 'kill') await this.#ending;
    return verb === 'stop' && this.hangs ? timedOut : result;
  }
}

/** A client that only runs, and records its starts and stops. */
export class IdleClient implements UnitProcess {
  up = true;
  /** It exits as soon as it is started. */
  isBroken = false;
  readonly log: string[] = [];
  readonly units: NodeUnits;

  constructor(unit: string) {
    this.units = new NodeUnits(unit, this);
  }

  async start(): Promise<void> {
    this.log.push('start');
    this.up = !this.isBroken;
  }

  async stop(): Promise<void> {
    this.log.push('stop');
    this.up = false;
  }

  crash(): void {
    this.up = false;
    this.units.hasCrashed = true;
  }
}
