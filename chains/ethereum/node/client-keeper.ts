import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Systemctl } from '../../../adapters/os/commands.ts';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import type { ClientLaunch } from '../../interface/node/launch.ts';
import { CrashBackoff } from '../../shared/node/crash-backoff.ts';
import { UnitMonitor, type UnitCheck } from '../../shared/node/unit-monitor.ts';
import { KeyReload, type ServedKeys } from './key-reload.ts';

/** Each poll starts a process. */
const pollMs = durationMs(2_000);

/**
 * Exists once the client is handed over, or has run under a guard. Until then it may still be
 * configured with keys of its own, so only the operator starts it.
 */
export const getStartMarker = (stateDir: string): string => join(stateDir, 'client-has-run');

export interface ClientKeeperOptions {
  readonly unit: string;
  readonly stateDir: string;
  readonly clock: Clock;
  readonly systemctl: Pick<Systemctl, 'properties' | 'start' | 'restart'>;
  readonly readLaunch?: (() => Promise<ClientLaunch>) | undefined;
}

/**
 * Keeps the validator client running where the guard is the signer. The client has no key, so a
 * restart needs no right to sign, and a standby's client is restarted too. It runs beside the
 * guard's reconciler, where a slow start would delay a demotion, and which active-active members lack.
 */
export class ClientKeeper {
  readonly #options: ClientKeeperOptions;
  readonly #monitor: UnitMonitor;
  readonly #backoff: CrashBackoff;
  readonly #markerFile: string;
  #notRunning: Distress | null = null;
  #reload: KeyReload | undefined;
  #reasonToSpare: string | undefined;

  constructor(options: ClientKeeperOptions) {
    this.#options = options;
    this.#monitor = new UnitMonitor(options.systemctl, options.unit, options.clock);
    this.#backoff = new CrashBackoff(options.unit, options.clock);
    this.#markerFile = getStartMarker(options.stateDir);
  }

  /** Set while the client is down, stopping or starting, or keeps crashing. */
  get distress(): Distress | null {
    return this.#backoff.distress ?? this.#notRunning;
  }

  /** Like `distress`, which can be as old as the last poll. */
  async readDistress(): Promise<Distress | null> {
    await this.#check().catch(logAndReturn('Checking the validator client', undefined));
    return this.distress;
  }

  /** A unit's state alone does not tell a crash loop from a stop, which can leave it failed too. */
  explainDown(fault: Distress): Distress {
    if (fault.code !== 'ValidatorDown' && fault.code !== 'Starting') return fault;
    if (this.#backoff.distress) return this.#backoff.distress;
    const isStopped = fault.kind === 'other' && this.#notRunning?.code === 'ValidatorDown';
    return isStopped ? { ...fault, kind: 'interrupted' } : fault;
  }

  /** Set while the client runs with an earlier list of keys. It is no fault of the node. */
  get pendingRestart(): Distress | null {
    return this.#reload?.distress ?? null;
  }

  /** Leaves the restart for changed keys to the operator. */
  spareClient(reason: string): void {
    this.#reasonToSpare = reason;
  }

  /** Runs until the signal aborts. */
  async run(signal: AbortSignal, signer: ServedKeys): Promise<void> {
    const reload = new KeyReload({
      ...this.#options,
      monitor: this.#monitor,
      signer,
      getReasonToSpare: () => this.#reasonToSpare,
    });
    this.#reload = reload;
    let isResumed = await reload
      .mustStayStopped()
      .catch(logAndReturn('Checking the validator client', false));
    while (!signal.aborted) {
      await reload.poll().catch(logAndReturn('Restarting the client for its keys', undefined));
      // A start is refused for as long as the client would load a key.
      isResumed ||= await this.#resume().then(
        () => true,
        logAndReturn('Starting the validator client', false),
      );
      await this.#poll(signal).catch(logAndReturn('Checking the validator client', undefined));
      await this.#options.clock.sleep(pollMs, signal).catch(() => undefined);
    }
  }

  /** The unit is not enabled, so nothing else starts it after a boot. */
  async #resume(): Promise<void> {
    if (!existsSync(this.#markerFile)) return;
    const { state, loadState } = await this.#monitor.read();
    if (state === 'active' || loadState === 'masked') return;
    await this.#options.systemctl.start(this.#options.unit);
  }

  async #check(): Promise<UnitCheck> {
    const check = await this.#monitor.check();
    const { distress, isStopping, phase } = check;
    this.#notRunning = phase === 'stopped' || phase === 'starting' || isStopping ? distress : null;
    return check;
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { systemctl, unit } = this.#options;
    const { distress, hasCrashed } = await this.#check();
    if (!hasCrashed) {
      this.#backoff.onStarted();
      if (distress === null && !existsSync(this.#markerFile)) writeFileSync(this.#markerFile, '');
      return;
    }
    if (!this.#backoff.isDown) this.#backoff.onCrash();
    if (this.#backoff.isWaiting || signal.aborted) return;
    try {
      if (!(await systemctl.start(unit))) throw new Error(`${unit} does not start`);
      this.#backoff.onStarted();
    } catch (error) {
      this.#backoff.onFailedStart((error as Error).message);
    }
  }
}
