import { constants } from 'node:os';
import type { CommandResult } from '../../../../adapters/os/commands.ts';
import type { StopSentinel } from '../../../../guard/unit/validator-unit.ts';
import type { UnitSettings } from './unit-settings.ts';

/** systemd during one boot, with one validator unit of Type=simple. */

/** Runs `action` later on this machine: not while it is frozen, and never after it lost power. */
export type After = (lengthMs: number, action: () => void) => void;

export type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGHUP';
/** An exit code, or the signal that killed the process. */
export type ExitStatus = number | Signal;

/** What ExecStart launches. It is all that the unit's cgroup holds. */
export interface MainProcess {
  readonly commandLine: string;
  /** Without a status, the process has failed unless it was being stopped. */
  start(onExit: (status?: ExitStatus) => void): void;
  signal(name: Signal): void;
}

export interface SystemdOptions {
  readonly main: MainProcess;
  readonly settings: UnitSettings;
  readonly after: After;
  readonly nowMs: () => number;
  /** Counts the machine's boots. */
  readonly boot: number;
  readonly isMasked: () => boolean;
  /** While it is true, a start job waits. Call `runJob` when it has changed. */
  readonly isStartDelayed?: () => boolean;
  readonly user?: { readonly name: string; readonly uid: number };
}

type Reply = (result: CommandResult) => void;

export const unitName = 'validator.service';
const mainPid = 4_241;
const startLimitBurst = 5;
const activeStates = {
  dead: 'inactive',
  running: 'active',
  'stop-sigterm': 'deactivating',
  'auto-restart': 'activating',
  failed: 'failed',
} as const;

export const printed = (stdout = ''): CommandResult => ({ exitCode: 0, stdout });
export const failure: CommandResult = { exitCode: 1, stdout: '' };
const ignore = (): void => undefined;

const getResult = (status: ExitStatus): string => {
  if (status === 'SIGKILL') return 'signal';
  return typeof status === 'number' && status !== 0 ? 'exit-code' : 'success';
};

export class Systemd {
  /** The file of adapters/os/start-lock.ts exists. */
  isStartLocked = false;
  /** The unit of guard/unit/stop-sentinel.ts, which is part of this one. */
  readonly stopSentinel: StopSentinel = {
    arm: async () => (this.#isSentinelActive = true),
    hasSeenStop: async () => !this.#isSentinelActive,
  };
  #isSentinelActive = false;
  readonly #options: SystemdOptions;
  #state: keyof typeof activeStates = 'dead';
  #result = 'success';
  #status: ExitStatus = 0;
  #starts = 0;
  #recentStarts = 0;
  #restarts = 0;
  #jobs = 0;
  #mainExitUs = 0;
  #activeExitUs = 0;
  #inactiveExitUs = 0;
  #condition = { isMet: false, atUs: 0 };
  #lastUs = 0;
  #job: { readonly kind: 'start' | 'stop'; readonly replies: Reply[] } | null = null;

  constructor(options: SystemdOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#state === 'running' || this.#state === 'stop-sigterm';
  }

  get isActive(): boolean {
    return this.#state === 'running';
  }

  get hasStopJob(): boolean {
    return this.#job?.kind === 'stop';
  }

  start(reply: Reply = ignore): void {
    if (this.#options.isMasked()) reply(failure);
    else this.#enqueue('start', reply);
  }

  stop(reply: Reply = ignore): void {
    this.#isSentinelActive = false;
    this.#enqueue('stop', reply);
  }

  restart(reply: Reply = ignore): void {
    this.#enqueue('stop', ignore);
    this.start(reply);
  }

  kill(signal: Signal = 'SIGKILL'): void {
    if (this.isRunning) this.#options.main.signal(signal);
  }

  /** Two steps never have the same timestamp, even at one virtual instant. */
  #stamp(): number {
    this.#lastUs = Math.max(this.#lastUs + 1, Math.round(this.#options.nowMs() * 1_000));
    return this.#lastUs;
  }

  /** A unit has one job. A new one joins it, or cancels it. */
  #enqueue(kind: 'start' | 'stop', reply: Reply): void {
    if (this.#job?.kind !== kind) {
      this.#endJob(failure);
      this.#jobs += 1;
      this.#job = { kind, replies: [] };
    }
    this.#job.replies.push(reply);
    this.runJob();
  }

  #endJob(result: CommandResult): void {
    const replies = this.#job?.replies ?? [];
    this.#job = null;
    for (const reply of replies) reply(result);
  }

  runJob(): void {
    if (this.#job === null || this.#state === 'stop-sigterm') return;
    if (this.#job.kind === 'stop') this.#runStop();
    else if (this.#options.isStartDelayed?.() !== true) this.#runStart();
  }

  #runStart(): void {
    const { main, settings, after, isMasked } = this.#options;
    if (!this.isRunning) {
      const isMet = !(settings.obeysStartLock && this.isStartLocked);
      this.#condition = { isMet, atUs: this.#stamp() };
      // A skipped start counts as a success.
      if (!isMet) return this.#endJob(printed());
    }
    if (!this.isRunning && this.#recentStarts >= startLimitBurst) {
      this.#state = 'failed';
      this.#result = 'start-limit-hit';
    } else if (!this.isRunning && !isMasked()) {
      this.#restarts = this.#state === 'auto-restart' ? this.#restarts + 1 : 0;
      this.#state = 'running';
      this.#result = 'success';
      this.#status = 0;
      this.#mainExitUs = 0;
      this.#inactiveExitUs = this.#stamp();
      this.#starts += 1;
      if (this.#recentStarts === 0) after(settings.startLimitMs, () => (this.#recentStarts = 0));
      this.#recentStarts += 1;
      main.start((status) => {
        this.#onExit(status ?? (this.#state === 'stop-sigterm' ? 0 : 1));
      });
    }
    this.#endJob(this.isRunning ? printed() : failure);
  }

  #runStop(): void {
    if (!this.isRunning) {
      if (this.#state === 'auto-restart') this.#state = 'dead';
      this.#endJob(printed());
      return;
    }
    const start = this.#starts;
    this.#state = 'stop-sigterm';
    this.#activeExitUs = this.#stamp();
    this.kill('SIGTERM');
    this.#options.after(this.#options.settings.stopTimeoutMs, () => {
      if (start !== this.#starts || !this.isRunning) return;
      this.#result = 'timeout';
      this.kill();
    });
  }

  #onExit(status: ExitStatus): void {
    const { restart, restartMs } = this.#options.settings;
    this.#status = status;
    this.#mainExitUs = this.#stamp();
    if (this.#state === 'running') this.#activeExitUs = this.#stamp();
    if (this.#result === 'success') this.#result = getResult(status);
    const hasFailed = this.#result !== 'success';
    const restarts = restart === 'always' || (restart === 'on-failure' && hasFailed);
    if (restarts && this.#state === 'running') {
      this.#state = 'auto-restart';
      this.#options.after(restartMs, () => {
        if (this.#state === 'auto-restart') this.start();
      });
    } else this.#state = hasFailed ? 'failed' : 'dead';
    this.runJob();
  }

  #properties(): Readonly<Record<string, string | number>> {
    const { main, boot, user, settings } = this.#options;
    const { commandLine } = main;
    const [path = ''] = commandLine.split(' ');
    const isMasked = this.#options.isMasked();
    const status = this.#status;
    const invocation = [boot, this.#starts].map((part) => String(part).padStart(16, '0')).join('');
    return {
      LoadState: isMasked ? 'masked' : 'loaded',
      ActiveState: activeStates[this.#state],
      SubState: this.#state,
      Result: this.#result,
      ExecMainStatus: typeof status === 'number' ? status : constants.signals[status],
      ExecMainExitTimestampMonotonic: this.#mainExitUs,
      ActiveExitTimestampMonotonic: this.#activeExitUs,
      InactiveExitTimestampMonotonic: this.#inactiveExitUs,
      ConditionResult: this.#condition.isMet ? 'yes' : 'no',
      ConditionTimestampMonotonic: this.#condition.atUs,
      InvocationID: this.#starts === 0 ? '' : invocation,
      Job: this.#job ? this.#jobs : '',
      ...(this.isRunning
        ? { TasksCurrent: 1, ControlGroup: `/system.slice/${unitName}`, MainPID: mainPid }
        : { TasksCurrent: '[not set]', ControlGroup: '', MainPID: 0 }),
      Slice: isMasked ? '' : 'system.slice',
      Type: 'simple',
      Restart: settings.restart,
      NRestarts: this.#restarts,
      User: user?.name ?? '',
      UID: user && this.isRunning ? user.uid : '[not set]',
      // A masked unit no longer shows what it ran.
      ...(isMasked
        ? {}
        : { ExecStart: `{ path=${path} ; argv[]=${commandLine} ; ignore_errors=no ; pid=0 }` }),
    };
  }

  /** @returns false if the command is not simulated. */
  systemctl(args: readonly string[], reply: Reply): boolean {
    if (args.at(-1) !== unitName) return false;
    const verb = args.find((arg) => !arg.startsWith('-'));
    switch (verb) {
      case 'show': {
        const properties = this.#properties();
        const names = args[args.indexOf('-p') + 1]?.split(',') ?? [];
        const known = names.filter((name) => name in properties);
        reply(printed(known.map((name) => `${name}=${properties[name]}\n`).join('')));
        return true;
      }
      case 'status':
        reply(printed(this.isRunning ? `  └─${mainPid} ${this.#options.main.commandLine}\n` : ''));
        return true;
      case 'start':
      case 'stop':
      case 'restart':
        this[verb](reply);
        if (args.includes('--no-block')) reply(printed());
        return true;
      case 'kill': {
        const signal = args.find((arg) => arg.startsWith('--signal='))?.split('=')[1];
        reply(this.isRunning || !args.includes('--kill-who=main') ? printed() : failure);
        this.kill((signal ?? 'SIGTERM') as Signal);
        return true;
      }
      default:
        return false;
    }
  }
}
