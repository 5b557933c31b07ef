import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../../adapters/os/installation.ts';
import type { CommandResult } from '../../../../adapters/os/commands.ts';
import type { StopSentinel } from '../../../../guard/unit/validator-unit.ts';
import { UnitDefinition } from '../../../../local/systemd/definition.ts';
import type {
  After,
  ExitStatus,
  Signal,
  SpawnedProcess,
  SpawnRequest,
} from '../../../../local/systemd/host.ts';
import { renderInstalledUnits } from '../../../../local/systemd/installed.ts';
import type { Service } from '../../../../local/systemd/service.ts';
import { runSystemctl } from '../../../../local/systemd/systemctl.ts';
import { Systemd } from '../../../../local/systemd/systemd.ts';
import { validator } from '../enrolment.ts';

/** Connects the model of systemd to a simulated machine and its validator, during one boot. */

/** What ExecStart launches. It is all that the unit's cgroup holds. */
export interface MainProcess {
  readonly commandLine: string;
  /** Without a status, the process has failed unless it was being stopped. */
  start(onExit: (status?: ExitStatus) => void, onReady: () => void): void;
  signal(name: Signal): void;
}

export interface SystemdOptions {
  readonly main: MainProcess;
  readonly definition: UnitDefinition;
  readonly after: After;
  readonly nowMs: () => number;
  /** Counts the machine's boots. */
  readonly boot: number;
  readonly isMasked: () => boolean;
  /** While it is true, a start job waits. Call `runJobs` when it has changed. */
  readonly isStartDelayed?: () => boolean;
  readonly uid?: number;
  /** The guard has created the file `start-blocked`. */
  readonly isStartBlocked?: () => boolean;
  /** The verdict of the unit that runs before each start. Without it, that unit is missing. */
  readonly isStartRefused?: (() => Promise<boolean>) | undefined;
}

type Reply = (result: CommandResult) => void;

export const unitName = 'validator.service';
const sentinelName = 'sentinel.service';
const startCheckName = `baton-start-check@${validator}.service`;
const pid = 4_241;

export const printed = (stdout = ''): CommandResult => ({ exitCode: 0, stdout });
export const failure: CommandResult = { exitCode: 1, stdout: '' };
const ignore = (): void => undefined;

const define = (path: string, ...lines: readonly string[]): UnitDefinition =>
  new UnitDefinition([{ path, text: ['[Service]', ...lines].join('\n') }]);
const install = (kind: string) => renderInstalledUnits({ validator, unit: unitName, kind });

export const guardDefinition = define('guard.service', install('systemd')['guard.service']);
const startCheck = define(
  startCheckName,
  readFileSync(join(root, 'guard/systemd/baton-start-check@.service'), 'utf8'),
);
/** The transient unit of guard/unit/stop-sentinel.ts. */
const sentinel = define(
  sentinelName,
  'ExecStart=/bin/true\nRemainAfterExit=yes',
  `[Unit]\nPartOf=${unitName}\nStartLimitIntervalSec=0`,
);

/** The operator's unit, with the installer's drop-in for the chain `kind` unless that is null. */
export const defineValidator = (
  main: MainProcess,
  kind: string | null,
  settings = '',
): UnitDefinition =>
  define(
    unitName,
    `ExecStart=${main.commandLine}`,
    settings,
    kind === null ? '' : install(kind)['validator.conf'],
  );

export class MachineSystemd {
  /** The file of adapters/os/start-lock.ts exists. */
  isStartLocked = false;
  readonly stopSentinel: StopSentinel = {
    arm: async () => {
      this.#systemd.enqueue('start', sentinelName);
      return true;
    },
    hasSeenStop: async () => this.#systemd.getService(sentinelName).isStopped,
  };
  readonly #systemd: Systemd;
  readonly #service: Service;
  #isRefused = false;

  constructor(options: SystemdOptions) {
    const { main, definition, after, nowMs, boot, uid, isMasked, isStartDelayed } = options;
    const { isStartBlocked, isStartRefused } = options;
    this.#systemd = new Systemd({
      after,
      nowMs,
      boot,
      readUnit: (unit) => {
        if (unit === unitName) return isMasked() ? UnitDefinition.masked : definition;
        if (unit === startCheckName && isStartRefused) return startCheck;
        return unit === sentinelName ? sentinel : UnitDefinition.missing;
      },
      setMask: () => {
        throw new Error('only the simulated SSM documents change a mask');
      },
      // The guard is no unit here, and `isStartDelayed` stands for its readiness.
      exists: (path) =>
        path.endsWith('/ready') ||
        (path.endsWith('/start-locked') && this.isStartLocked) ||
        (path.endsWith('/start-blocked') && isStartBlocked?.() === true) ||
        (path.endsWith('.refused') && this.#isRefused),
      isStartDelayed: (unit) => unit !== sentinelName && isStartDelayed?.() === true,
      spawn: (request) =>
        request.unit === startCheckName && isStartRefused
          ? this.#checkStart(isStartRefused, request)
          : this.#spawn(main, request),
      getProperties: () => (uid !== undefined && this.isRunning ? { UID: uid } : {}),
    });
    this.#service = this.#systemd.getService(unitName);
  }

  /** What guard/systemd/before-start.sh does with the verdict. */
  #checkStart(isStartRefused: () => Promise<boolean>, { onExit }: SpawnRequest): SpawnedProcess {
    void isStartRefused().then((isRefused) => {
      this.#isRefused = isRefused;
      if (isRefused && this.#service.subState === 'auto-restart') this.stop();
      onExit(isRefused ? 1 : 0);
    });
    return { pid, signal: ignore };
  }

  #spawn(main: MainProcess, { unit, isMain, onExit, onReady }: SpawnRequest): SpawnedProcess {
    if (unit !== unitName || !isMain) {
      onExit(0);
      return { pid, signal: ignore };
    }
    main.start((status) => onExit(status ?? (this.isStopping ? 0 : 1)), onReady);
    return { pid, signal: (name) => main.signal(name) };
  }

  get isRunning(): boolean {
    return this.#service.main !== null;
  }

  get isActive(): boolean {
    return this.#service.activeState === 'active';
  }

  get isStopping(): boolean {
    return this.#service.activeState === 'deactivating';
  }

  get hasStopJob(): boolean {
    return this.#systemd.getJob(unitName)?.kind === 'stop';
  }

  start(reply: Reply = ignore): void {
    this.systemctl(['start', unitName], reply);
  }

  stop(reply: Reply = ignore): void {
    this.systemctl(['stop', unitName], reply);
  }

  restart(reply: Reply = ignore): void {
    this.systemctl(['restart', unitName], reply);
  }

  kill(signal: Signal = 'SIGKILL'): void {
    this.#service.kill(signal);
  }

  runJobs(): void {
    this.#systemd.runJobs();
  }

  /** @returns false if the command is not simulated. */
  systemctl(args: readonly string[], reply: Reply): boolean {
    return args.at(-1) === unitName && runSystemctl(this.#systemd, args, reply);
  }
}
