import type { CommandResult } from '../../../../adapters/os/commands.ts';

/** systemd with one validator unit, as guard/systemd/validator-bound.conf configures it. */

/** Runs `action` later on this machine: not while it is frozen, and never after it lost power. */
export type After = (lengthMs: number, action: () => void) => void;

/** What ExecStart launches. It is all that the unit's cgroup holds. */
export interface MainProcess {
  readonly commandLine: string;
  start(onExit: () => void): void;
  signal(name: 'SIGTERM' | 'SIGKILL'): void;
}

export const unitName = 'validator.service';
/** TimeoutStopSec. */
const stopTimeoutMs = 2_000;
const subStates = {
  inactive: 'dead',
  active: 'running',
  deactivating: 'stop-sigterm',
  failed: 'failed',
} as const;

export const printed = (stdout = ''): CommandResult => ({ exitCode: 0, stdout });
export const failure: CommandResult = { exitCode: 1, stdout: '' };

export class Systemd {
  #state: keyof typeof subStates = 'inactive';
  #starts = 0;
  #waitingForStop: (() => void)[] = [];
  readonly #main: MainProcess;
  readonly #after: After;
  readonly #isMasked: () => boolean;

  constructor(main: MainProcess, after: After, isMasked: () => boolean) {
    this.#main = main;
    this.#after = after;
    this.#isMasked = isMasked;
  }

  get isRunning(): boolean {
    return this.#state === 'active' || this.#state === 'deactivating';
  }

  /** Type=simple: the start succeeds as soon as the process is forked. */
  #start(reply: (result: CommandResult) => void): void {
    if (this.#state === 'deactivating') {
      this.#waitingForStop.push(() => {
        this.#start(reply);
      });
      return;
    }
    if (this.#isMasked()) {
      reply(failure);
      return;
    }
    if (!this.isRunning) {
      this.#state = 'active';
      this.#starts += 1;
      this.#main.start(() => {
        this.#state = this.#state === 'deactivating' ? 'inactive' : 'failed';
        for (const action of this.#waitingForStop.splice(0)) action();
      });
    }
    reply(printed());
  }

  stop(onStopped: () => void = () => undefined): void {
    if (!this.isRunning) {
      onStopped();
      return;
    }
    this.#waitingForStop.push(onStopped);
    if (this.#state === 'deactivating') return;
    this.#state = 'deactivating';
    this.#main.signal('SIGTERM');
    const start = this.#starts;
    this.#after(stopTimeoutMs, () => {
      if (start === this.#starts) this.kill();
    });
  }

  kill(): void {
    if (this.isRunning) this.#main.signal('SIGKILL');
  }

  #properties(): Readonly<Record<string, string>> {
    const { commandLine } = this.#main;
    const [path = ''] = commandLine.split(' ');
    const isMasked = this.#isMasked();
    return {
      LoadState: isMasked ? 'masked' : 'loaded',
      ActiveState: this.#state,
      SubState: subStates[this.#state],
      Job: this.#state === 'deactivating' ? String(this.#starts) : '',
      TasksCurrent: this.isRunning ? '1' : '[not set]',
      ControlGroup: this.isRunning ? `/system.slice/${unitName}` : '',
      Slice: isMasked ? '' : 'system.slice',
      Type: 'simple',
      NRestarts: '0',
      User: '',
      // A masked unit no longer shows what it ran.
      ...(isMasked
        ? {}
        : { ExecStart: `{ path=${path} ; argv[]=${commandLine} ; ignore_errors=no ; pid=0 }` }),
    };
  }

  /** @returns false if the command is not simulated. */
  systemctl(args: readonly string[], reply: (result: CommandResult) => void): boolean {
    if (args.at(-1) !== unitName) return false;
    switch (args[0]) {
      case 'show': {
        const names = args[args.indexOf('-p') + 1]?.split(',') ?? [];
        const selected = Object.entries(this.#properties()).filter(([name]) =>
          names.includes(name),
        );
        reply(printed(selected.map(([name, value]) => `${name}=${value}\n`).join('')));
        return true;
      }
      case 'status':
        reply(printed(this.isRunning ? `  └─4241 ${this.#main.commandLine}\n` : ''));
        return true;
      case 'start':
        this.#start(reply);
        return true;
      case 'stop':
        this.stop(() => {
          reply(printed());
        });
        return true;
      case 'kill':
        this.kill();
        reply(printed());
        return true;
      default:
        return false;
    }
  }
}
