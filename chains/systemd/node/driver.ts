import { statSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { durationMs, elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { maxWatermark, type Watermark } from '../../../core/safety/watermark.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { KeyFolder } from '../../shared/node/key-folder.ts';
import {
  untilAborted,
  type Activation,
  type Driver,
  type DriverOptions,
  type Health,
  type InheritedClient,
} from '../../interface/node/driver.ts';
import {
  chownToUser,
  ensureStopped,
  findUnitUser,
  pollUntil,
  StartupDelay,
  throwIfClosing,
} from '../../shared/node/node.ts';
import { UnitMonitor, type UnitCheck } from '../../shared/node/unit-monitor.ts';
import type { SystemdNode } from '../config.ts';
import { starting, type Distress } from '../../../core/guard/distress.ts';
import { Liveness } from './liveness.ts';

/**
 * Any daemon under systemd. The key is written to tmpfs before the unit starts, and wiped after it
 * has verifiably stopped.
 */

const healthOutput = z.object({ synced: z.boolean(), height: z.number().int().min(0).nullable() });
/** A daemon that takes longer goes on starting, and the health check follows it. */
const maxStartWaitMs = 20_000;
/** It may query remote databases, while nobody signs. */
const minStateCheckMs = 15_000;
const quickStartMs = 500;
const pollsPerCrashCheck = 10;

export type SystemdOptions = Pick<
  DriverOptions<SystemdNode>,
  'config' | 'state' | 'clock' | 'systemctl' | 'run' | 'isStopConfirmed' | 'containerUid'
>;

/** Parses the output of a health command, or returns null. */
export const parseHealth = (stdout: string): z.infer<typeof healthOutput> | null => {
  try {
    return healthOutput.parse(JSON.parse(stdout));
  } catch {
    return null;
  }
};

/** Parses the output of a watermark command, or returns null. */
export const parseSlot = (stdout: string): Watermark | null =>
  /^\d{1,15}$/.test(stdout.trim()) ? { kind: 'slot', slot: Number(stdout.trim()) } : null;

export class SystemdDriver implements Driver {
  readonly keyMode = 'cold';
  keyRun: string | null = null;
  readonly #options: SystemdOptions;
  readonly #keyFolder: KeyFolder;
  readonly #run: typeof runCommand;
  #closing = false;
  #stateCheck: AbortController | undefined;
  #activatingSinceMs: MonotonicMs | null = null;
  /** Null until the run that has the key has passed its readiness check. */
  #liveness: Liveness | null = null;
  /** True from a crash until the daemon is ready again. */
  #isRestarting = false;
  /** The daemon has had the key, so `restMs` counts from the next verified stop. */
  #needsDelay = false;
  #startupDelay: StartupDelay;
  readonly #monitor: UnitMonitor;

  constructor(options: SystemdOptions) {
    this.#options = options;
    this.#run = options.run ?? runCommand;
    this.#startupDelay = this.#createDelay();
    this.#monitor = new UnitMonitor(options.systemctl, options.config.unit, options.clock);
    this.#keyFolder = new KeyFolder(options.config.paths);
  }

  get restMs(): number {
    return this.#options.config.chain.restMs;
  }

  #createDelay(): StartupDelay {
    return new StartupDelay(this.#options.clock, durationMs(this.restMs));
  }

  inherit(client: InheritedClient): void {
    if (client.kind !== 'signing') return;
    this.#needsDelay = true;
    this.keyRun = client.run;
  }

  async run(signal: AbortSignal): Promise<void> {
    await untilAborted(signal);
  }

  prepare(): void {
    // While the daemon signs on its own, only it knows its last duty. A stored number would be
    // mistaken for exact.
    this.#options.state.remove();
  }

  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#closing = false;
    this.#activatingSinceMs = this.#options.clock.monotonicMs();
    try {
      await this.#start(activation, signal);
      this.#isRestarting = false;
    } finally {
      this.#activatingSinceMs = null;
    }
  }

  async #start({ key, floor, isResumed }: Activation, signal: AbortSignal): Promise<void> {
    const { config, systemctl, clock } = this.#options;
    const { chain, unit } = config;
    if (isResumed === true) {
      await this.#startupDelay.wait(() => throwIfClosing(this.#closing), signal);
    }
    if (chain.stateCheckCommand) await this.#checkState(chain.stateCheckCommand);
    // The start would fail too, but only after the key is back on a fenced machine.
    if (this.#isRestarting && (await this.#monitor.check()).isMasked) {
      throw new Error(`${unit} is masked`);
    }
    const user = await this.#findUser();
    // One that an operator has started meanwhile would not read the new watermark.
    await this.#stopUnit();
    this.#keyFolder.write(
      'watermark.json',
      JSON.stringify(isResumed === true ? await this.#getResumeWatermark(floor) : floor),
    );
    this.#needsDelay = true;
    this.#keyFolder.write('key', key);
    const { keyDir } = config.paths;
    chownToUser(user, join(keyDir, 'watermark.json'), join(keyDir, 'key'), keyDir);
    throwIfClosing(this.#closing);
    if (!(await systemctl.start(unit))) throw new Error(`${unit} did not start`);
    this.keyRun = (await this.#monitor.read()).run;
    this.#liveness = null;
    let polls = 0;
    await pollUntil({ clock, timeoutMs: maxStartWaitMs, signal }, async () => {
      if (this.#closing) throw new Error(`${unit} did not become ready`);
      if (await this.#isReady()) return true;
      if (polls++ % pollsPerCrashCheck === 0 && (await this.#checkUnit()).hasCrashed) {
        throw new Error(`${unit} crashed before it was ready`);
      }
      return false;
    });
  }

  /** `closeGate` ends it, so that it never delays a demotion. */
  async #checkState(command: readonly string[]): Promise<void> {
    const { config, clock } = this.#options;
    const timeoutMs = Math.max(minStateCheckMs, config.timing.stopMs);
    const startedMs = clock.monotonicMs();
    throwIfClosing(this.#closing);
    this.#stateCheck = new AbortController();
    const { exitCode } = await this.#run(command, { timeoutMs, signal: this.#stateCheck.signal });
    throwIfClosing(this.#closing);
    if (exitCode === 0) return;
    const isLate = elapsedMs(startedMs, clock.monotonicMs()) >= timeoutMs;
    throw new Error(
      `the state check did not pass${isLate ? ` within ${timeoutMs / 1_000} s` : ''}`,
    );
  }

  /** Who must own the key's files, or null if root keeps them. A container has users of its own. */
  async #findUser(): ReturnType<typeof findUnitUser> {
    const { config, systemctl: units, containerUid } = this.#options;
    const { unit, timing } = config;
    if ((await units.property(unit, 'User')) === '') return null;
    if ((await containerUid?.()) !== undefined) return null;
    return findUnitUser({ unit, units, run: this.#run, stopMs: timing.stopMs });
  }

  async #isReady(): Promise<boolean> {
    const { chain, timing } = this.#options.config;
    const check = async (): Promise<boolean> =>
      (await this.#run(chain.readinessCommand, { timeoutMs: timing.stopMs })).exitCode === 0;
    if (!this.#liveness && (await check()))
      this.#liveness = new Liveness(this.#options.clock, check);
    return this.#liveness !== null;
  }

  /**
   * Raises `floor` to the daemon's own last duty and to its node's height, because it may have
   * signed up to there in this term.
   */
  async #getResumeWatermark(floor: Watermark): Promise<Watermark> {
    const { exitCode, stdout } = await this.#run(this.#options.config.chain.healthCommand, {
      timeoutMs: this.#options.config.timing.stopMs,
    });
    const height = exitCode === 0 ? parseHealth(stdout)?.height : null;
    const head: Watermark | null =
      typeof height === 'number' ? { kind: 'slot', slot: height } : null;
    return floor.kind === 'slot'
      ? (maxWatermark(maxWatermark(floor, head), await this.#readSlot()) ?? floor)
      : floor;
  }

  /** Checks a unit that should be running. One that the guard is stopping has not crashed. */
  async #checkUnit(): Promise<UnitCheck> {
    const check = await this.#monitor.check(this.keyRun);
    if (check.hasCrashed && !this.#closing) this.#isRestarting = true;
    return check;
  }

  async #checkHolder(): Promise<Pick<Health, 'distress' | 'client'>> {
    const check = await this.#checkUnit();
    this.keyRun ??= check.run;
    const phase = check.phase ?? ((await this.#isReady()) ? 'signing' : 'starting');
    return {
      distress: check.distress ?? this.#checkReadiness(),
      client: { phase, mayHaveKey: true, mayStart: false },
    };
  }

  #checkReadiness(): Distress | null {
    const { unit } = this.#options.config;
    if (!this.#liveness) return starting(unit, 'chain.readinessCommand has not passed.');
    if (this.#liveness.poll() === 'responding') return null;
    const message = `${unit} runs, but chain.readinessCommand no longer passes.`;
    return { code: 'ValidatorDown', message };
  }

  /** An activation that takes longer than a moment explains why nothing is signed. */
  #explainActivation(): Distress | null {
    const { clock, config } = this.#options;
    const sinceMs = this.#activatingSinceMs;
    if (sinceMs === null || elapsedMs(sinceMs, clock.monotonicMs()) < quickStartMs) return null;
    return starting(config.unit, 'it is resting, or chain.readinessCommand has not passed.');
  }

  // A unit has no gate that closes immediately. `demote` follows and stops it within stopMs, which
  // the deadline allows for. A start in progress is killed here, because `demote` would queue
  // behind it.
  closeGate(): void {
    this.#closing = true;
    this.#stateCheck?.abort();
    if (this.#activatingSinceMs !== null)
      void this.#options.systemctl.kill(this.#options.config.unit);
  }

  #stopUnit(): Promise<void> {
    const { config, systemctl: units, clock } = this.#options;
    return ensureStopped({ unit: config.unit, units, stopMs: config.timing.stopMs, clock });
  }

  async demote(): Promise<void> {
    await this.#stopUnit();
    this.#keyFolder.empty();
    // After a rollback, an earlier release would refuse a folder of the daemon's user.
    const { keyDir } = this.#options.config.paths;
    if (statSync(keyDir).uid !== process.getuid?.()) chownToUser({ uid: 0, gid: 0 }, keyDir);
    if (this.#needsDelay) this.#startupDelay = this.#createDelay();
    this.#needsDelay = false;
    // A fence would report the stored number as the last duty.
    if (this.#options.isStopConfirmed?.() === false) return;
    const watermark = await this.#readSlot();
    if (watermark) this.#options.state.save({ watermark, detail: null });
  }

  async #readSlot(): Promise<Watermark | null> {
    const { watermarkCommand } = this.#options.config.chain;
    if (watermarkCommand === null) return null;
    const { exitCode, stdout } = await this.#run(watermarkCommand, {
      timeoutMs: this.#options.config.timing.stopMs,
    });
    return exitCode === 0 ? parseSlot(stdout) : null;
  }

  async watermark(): Promise<Watermark | null> {
    return this.#readSlot();
  }

  lostWatermark(): boolean {
    return false;
  }

  async health(isHolder: boolean, signal: AbortSignal): Promise<Health> {
    this.#keyFolder.preserveForeign();
    const { config } = this.#options;
    signal.throwIfAborted();
    const { exitCode, stdout } = await this.#run(config.chain.healthCommand, {
      timeoutMs: config.timing.stopMs,
    });
    const health = exitCode === 0 ? parseHealth(stdout) : null;
    const unitHealth = isHolder
      ? await this.#checkHolder()
      : { distress: await this.#monitor.findStandbyDistress({ mustRun: false }) };
    const healthFault: Distress | null =
      health === null
        ? { code: 'HealthUnknown', message: 'the health command returned no valid result.' }
        : null;
    return {
      ...unitHealth,
      synced: health?.synced ?? false,
      height: health?.height ?? null,
      distress: unitHealth.distress ?? healthFault ?? this.#explainActivation(),
    };
  }
}
