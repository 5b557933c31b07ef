import type { UnitDefinition } from './definition.ts';

/** The machine beneath the model of systemd: real processes and time, or simulated ones. */

export type Signal = NodeJS.Signals;
/** An exit code, or the signal that killed the process. */
export type ExitStatus = number | Signal;
/** Runs `action` later on this machine: not while it is frozen, and never after it lost power. */
export type After = (lengthMs: number, action: () => void) => void;
/** A list stands for a property with a line for each value. */
export type Properties = Readonly<Record<string, string | number | readonly string[]>>;

export interface SpawnRequest {
  readonly unit: string;
  readonly argv: readonly string[];
  /** False for `ExecStartPre` and its like. */
  readonly isMain: boolean;
  /** Call it once the process and all its children have ended. */
  readonly onExit: (status: ExitStatus) => void;
  /** The process has sent `READY=1`. */
  readonly onReady: () => void;
}

export interface SpawnedProcess {
  readonly pid: number;
  /** `all` includes its children. */
  signal(name: Signal, whom: 'main' | 'all'): void;
}

export interface SystemdHost {
  /** The release whose options `systemctl` accepts. By default, the oldest that Baton supports. */
  readonly version?: number;
  /** Differs for each boot. */
  readonly boot: number;
  readonly after: After;
  nowMs(): number;
  readUnit(unit: string): UnitDefinition;
  /** @returns false if a unit file is in the mask's place. */
  setMask(unit: string, isMasked: boolean): boolean;
  exists(path: string): boolean;
  spawn(request: SpawnRequest): SpawnedProcess;
  /** Holds a start job for something outside the model. Call `runJobs` when that has changed. */
  isStartDelayed?(unit: string): boolean;
  /** What the machine knows better than the model, such as a uid or a cgroup. */
  getProperties?(unit: string): Properties;
  /** Called after each change, before any `systemctl` returns. */
  onChange?(): void;
}
