import type { Systemctl } from '../../../adapters/os/commands.ts';
import { type Distress, starting } from '../../../core/guard/distress.ts';
import { orderlyExitStatuses } from '../../../core/guard/installed-units.ts';
import type { RunState } from '../../../core/guard/outage-rule.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { ClientRun } from './client-run.ts';

const windowMs = 15_000;
const minCrashes = 2;
/** Each read starts a process, and a standby is in no hurry. */
const standbyReadMs = 2_000;
/** How a JVM or a shell exits after SIGTERM. */
const terminatedStatus = '143';
const statusProperties = [
  'ActiveState',
  'SubState',
  'NRestarts',
  'LoadState',
  'Job',
  'Result',
  'ExecMainStatus',
  'InvocationID',
  'ExecMainExitTimestampMonotonic',
  'ActiveExitTimestampMonotonic',
  'InactiveExitTimestampMonotonic',
  'RemainAfterExit',
  'ConditionResult',
  'ConditionTimestampMonotonic',
];

/** What has happened to the unit's container during one run of the unit. */
export interface ContainerRun {
  readonly restarts: number;
  readonly hasEnded: boolean;
}

interface MonitoredUnits extends Pick<Systemctl, 'properties'> {
  readonly clientRun?: Pick<ClientRun, 'record'>;
  followContainer?(invocation: string | null, isActive: boolean): ContainerRun;
}

export interface UnitStatus {
  readonly state: string;
  readonly loadState: string;
  /** NaN if systemd did not respond. */
  readonly restarts: number;
  readonly isRestartPending: boolean;
  /** It runs its `ExecStartPre`, or has not told systemd yet that it is ready. */
  readonly isStarting: boolean;
  /** A start or a stop is queued or under way. */
  readonly hasJob: boolean;
  /** Changes with each start of the unit. Null if it is unknown. */
  readonly invocation: string | null;
  /** Changes with each attempt to start the unit, also one that is skipped. */
  readonly attempt: string;
  /** Also changes when only the unit's container restarts. */
  readonly run: string | null;
  /** Null if systemd did not respond. */
  readonly runState: RunState | null;
  /** It is down, although nobody wants that: it ended by itself, or its restart was skipped. */
  readonly hasCrashed: boolean;
  /** Its process has ended through its own shutdown code. */
  readonly hasExitedCleanly: boolean;
}

export interface UnitCheck extends Pick<UnitStatus, 'run'> {
  /** Null while it runs. */
  readonly phase: 'failed' | 'stopped' | 'starting' | 'unknown' | null;
  /** Why the unit is not running, or null. */
  readonly distress: Distress | null;
  /** Unlike the phase `failed`, this is false for a run that has got past the start lock. */
  readonly hasCrashed: boolean;
  /** Its process may still work for a while. */
  readonly isStopping: boolean;
  readonly isMasked: boolean;
}

/**
 * A unit that is stopped on request leaves the active state before its process exits. Null if systemd
 * has no such times, or if the process is meant to exit early.
 */
const hasExitedFirst = (properties: ReadonlyMap<string, string>): boolean | null => {
  // In these cases systemd stops it, but nobody has asked for that.
  if (['watchdog', 'oom-kill'].includes(properties.get('Result') ?? '')) return true;
  const exited = Number(properties.get('ExecMainExitTimestampMonotonic'));
  const deactivated = Number(properties.get('ActiveExitTimestampMonotonic'));
  const isKnown = exited > 0 && deactivated > 0 && properties.get('RemainAfterExit') !== 'yes';
  // A run that failed before it became active still shows the deactivation of the run before.
  const isSameRun = !(Number(properties.get('InactiveExitTimestampMonotonic')) > deactivated);
  return isKnown && isSameRun ? exited <= deactivated : null;
};

/** A condition has failed since the last start, as the guard's start lock makes it do. */
const isStartSkipped = (properties: ReadonlyMap<string, string>): boolean => {
  const started = Number(properties.get('InactiveExitTimestampMonotonic'));
  const checked = Number(properties.get('ConditionTimestampMonotonic'));
  return properties.get('ConditionResult') === 'no' && started > 0 && checked > started;
};

/** For a unit whose process has ended. systemd counts death by SIGTERM or SIGINT as a success. */
const classifyEnd = (properties: ReadonlyMap<string, string>, endedByItself: boolean): RunState => {
  if (properties.get('LoadState') === 'masked') return 'stopped';
  if (isStartSkipped(properties)) return 'start-requested';
  if (!endedByItself) return 'stopped';
  const result = properties.get('Result');
  const isOrderly = orderlyExitStatuses
    .map(String)
    .includes(properties.get('ExecMainStatus') ?? '');
  return result === 'success' || (result === 'exit-code' && isOrderly) ? 'exited' : 'crashed';
};

export const stoppedByOperator = (unit: string): Distress => ({
  code: 'ValidatorDown',
  kind: 'interrupted',
  message: `${unit} was stopped. Next: systemctl start ${unit}`,
});

/** `reportsClientToStart` reads the first words. */
export const masked = (unit: string): Distress => ({
  ...stoppedByOperator(unit),
  message: `${unit} is masked, as after a fence, which also renames a unit file in /etc/systemd/system to ${unit}.fenced. Next: sudo systemctl unmask ${unit}, and rename that file back`,
});

/** What to tell the operator of a unit that stays down until somebody starts it, or null. */
const describeStop = (unit: string, { runState, hasJob, loadState }: UnitStatus): string | null =>
  runState === 'stopped' && !hasJob
    ? (loadState === 'masked' ? masked : stoppedByOperator)(unit).message
    : null;

export const getUnitPhase = ({ state, hasCrashed, isStarting }: UnitStatus): UnitCheck['phase'] => {
  if (isStarting) return 'starting';
  if (state === 'inactive' || state === 'failed') return hasCrashed ? 'failed' : 'stopped';
  return state === 'active' ? null : 'unknown';
};

/** Follows the state and the restart count of the validator's systemd unit. */
export class UnitMonitor {
  readonly #systemctl: MonitoredUnits;
  readonly #unit: string;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #samples: readonly { readonly atMs: MonotonicMs; readonly restarts: number }[] = [];
  #restartsWhenLost: number | null = null;
  #isDead = false;
  /** The run that was last seen with a stop job. A later one may fail before it is ever active. */
  #stoppedInvocation: string | null | undefined;
  #standby: { readonly atMs: MonotonicMs; readonly distress: Distress | null } | null = null;

  constructor(systemctl: MonitoredUnits, unit: string, clock: Pick<Clock, 'monotonicMs'>) {
    this.#systemctl = systemctl;
    this.#unit = unit;
    this.#clock = clock;
  }

  async read(): Promise<UnitStatus> {
    const properties = await this.#systemctl.properties(this.#unit, statusProperties);
    const state = properties.get('ActiveState') ?? 'unknown';
    const loadState = properties.get('LoadState') ?? 'unknown';
    const isRestartPending = properties.get('SubState')?.startsWith('auto-restart') === true;
    const isStarting = state === 'activating' && !isRestartPending;
    const hasJob = Number(properties.get('Job')) > 0;
    const invocation = properties.get('InvocationID') || null;
    if (state === 'active') this.#stoppedInvocation = undefined;
    if (state === 'deactivating' && hasJob) this.#stoppedInvocation = invocation;
    // `systemctl stop` also leaves a unit failed if it times out, or if the daemon exits non-zero.
    const wasStopped =
      this.#stoppedInvocation === invocation ||
      properties.get('Result') === 'timeout' ||
      properties.get('ExecMainStatus') === terminatedStatus;
    const isBetweenRuns = properties.get('SubState') === 'dead-before-auto-restart';
    const hasEnded = state === 'failed' || (state === 'inactive' && !isBetweenRuns);
    const endedByItself = hasExitedFirst(properties) ?? (state === 'failed' && !wasStopped);
    const container = this.#systemctl.followContainer?.(invocation, state === 'active');
    let runState: RunState | null = state === 'unknown' ? null : 'running';
    if (hasEnded) runState = classifyEnd(properties, endedByItself);
    else if (isRestartPending || isBetweenRuns) runState = classifyEnd(properties, true);
    else if (runState !== null && container?.hasEnded === true) runState = 'exited';
    const run =
      invocation && container?.restarts ? `${invocation}+${container.restarts}` : invocation;
    this.#systemctl.clientRun?.record(run);
    return {
      invocation,
      attempt: properties.get('ConditionTimestampMonotonic') ?? '',
      run,
      runState,
      state,
      loadState,
      hasCrashed: hasEnded && runState !== 'stopped',
      hasExitedCleanly:
        hasEnded &&
        properties.get('Result') !== 'timeout' &&
        Number(properties.get('ExecMainExitTimestampMonotonic')) > 0 &&
        ['0', terminatedStatus].includes(properties.get('ExecMainStatus') ?? ''),
      restarts: Number.parseInt(properties.get('NRestarts') ?? '', 10),
      isRestartPending,
      isStarting,
      hasJob,
    };
  }

  /**
   * Checks a unit that should be running. A unit in a crash loop is `active` most of the time, so
   * recent restarts count as distress too.
   * @param keyRun the only run that may sign. Any other has got past the start lock, and counts as
   * failed.
   */
  async check(keyRun: string | null = null): Promise<UnitCheck> {
    const status = await this.read();
    const { hasCrashed, loadState, run, state } = status;
    let phase = getUnitPhase(status);
    const isUp = phase === null || phase === 'starting';
    if (isUp && keyRun !== null && run !== null && run !== keyRun) phase = 'failed';
    return {
      run,
      phase,
      distress: this.#evaluate(status),
      hasCrashed,
      isStopping: state === 'deactivating',
      isMasked: loadState === 'masked',
    };
  }

  /**
   * Why a standby's unit could not sign after a move, or null. An unknown state is no obstacle.
   * @param options.mustRun false if the driver starts the unit when it activates.
   */
  async findStandbyDistress({ mustRun }: { readonly mustRun: boolean }): Promise<Distress | null> {
    const atMs = this.#clock.monotonicMs();
    if (this.#standby && elapsedMs(this.#standby.atMs, atMs) < standbyReadMs) {
      return this.#standby.distress;
    }
    const status = await this.read();
    let distress: Distress | null = null;
    if (status.loadState === 'masked' || status.loadState === 'not-found') {
      const message =
        status.loadState === 'masked'
          ? masked(this.#unit).message
          : `${this.#unit} is not-found, so it cannot be started.`;
      distress = { code: 'UnitUnavailable', message };
    } else if (mustRun && status.state !== 'unknown') distress = this.#evaluate(status);
    this.#standby = { atMs, distress };
    return distress;
  }

  /** Names the repair if the client does not respond because its unit was stopped. */
  async explain(distress: Distress): Promise<Distress> {
    return {
      ...distress,
      message: describeStop(this.#unit, await this.read()) ?? distress.message,
    };
  }

  #evaluate(status: UnitStatus): Distress | null {
    const { state, restarts, isStarting } = status;
    const nowMs = this.#clock.monotonicMs();
    const recent = this.#samples.filter(({ atMs }) => elapsedMs(atMs, nowMs) <= windowMs);
    this.#samples = [...recent, { atMs: nowMs, restarts }];

    const code = 'ValidatorDown';
    if (state !== 'active' && !isStarting) {
      const kind = state === 'inactive' || state === 'deactivating' ? 'interrupted' : 'other';
      const message = describeStop(this.#unit, status) ?? `${this.#unit} is ${state}.`;
      return { code, kind, message };
    }
    const isCrashLooping = recent.some((sample) => restarts - sample.restarts >= minCrashes);
    if (isCrashLooping) {
      return { code, kind: 'crash-loop', message: `${this.#unit} keeps restarting.` };
    }
    return isStarting ? starting(this.#unit, 'systemd shows it as activating.') : null;
  }

  /**
   * Whether an unreachable validator is down permanently: systemd has given up on it, or it has
   * crashed again after a restart. A unit that an operator stopped, or that is starting, is not dead.
   */
  async isDead(isUnreachable: boolean): Promise<boolean> {
    if (!isUnreachable) {
      this.#restartsWhenLost = null;
      this.#isDead = false;
    } else if (!this.#isDead) {
      const { hasCrashed, hasJob, restarts, isRestartPending } = await this.read();
      if (!Number.isNaN(restarts)) this.#restartsWhenLost ??= restarts;
      const crashes = restarts - (this.#restartsWhenLost ?? restarts) + (isRestartPending ? 1 : 0);
      // A unit is inactive while its restart waits for the start check.
      this.#isDead = (hasCrashed && !hasJob) || crashes >= minCrashes;
    }
    return this.#isDead;
  }
}
