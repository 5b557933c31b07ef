import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Systemctl } from '../../../adapters/os/commands.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { UnitMonitor } from '../../shared/node/unit-monitor.ts';
import { hashKeySet } from '../keys/key-set.ts';

/** Each attempt takes a key inventory. */
const retryMs = 30_000;
/** A client that starts before the gate opens may fail to prepare the duties of its first epoch. */
const maxGateWaitMs = 20_000;
/** Recorded in place of the keys, so that the next guard does not take the stop for an operator's. */
const restarting = 'restarting';

export interface ServedKeys {
  readonly publicKeys: readonly string[];
  readonly isServing: boolean;
  readonly isLoaded: boolean;
}

interface KeyReloadOptions {
  readonly unit: string;
  readonly stateDir: string;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly systemctl: Pick<Systemctl, 'properties' | 'restart'>;
  readonly monitor: Pick<UnitMonitor, 'read'>;
  readonly signer: ServedKeys;
}

/** Restarts the client once after its keys have changed, because it lists them only at its start. */
export class KeyReload {
  readonly #options: KeyReloadOptions;
  readonly #file: string;
  readonly #keys: string;
  readonly #startedMs: MonotonicMs;
  #attempt: { readonly run: string | null; readonly atMs: MonotonicMs } | null = null;
  #isDone = false;

  constructor(options: KeyReloadOptions) {
    this.#options = options;
    this.#file = join(options.stateDir, 'client-keys');
    this.#keys = hashKeySet(options.signer.publicKeys);
    this.#startedMs = options.clock.monotonicMs();
  }

  /** A guard of an earlier release has recorded nothing. */
  #readRecord(): string {
    return existsSync(this.#file) ? readFileSync(this.#file, 'utf8') : this.#keys;
  }

  /** A guard that has restarted for other keys must not undo a stop since the last boot. */
  async mustStayStopped(): Promise<boolean> {
    if ([this.#keys, restarting].includes(this.#readRecord())) return false;
    const { systemctl, unit } = this.#options;
    const startedAt = 'InactiveExitTimestampMonotonic';
    return (await systemctl.properties(unit, [startedAt])).get(startedAt) !== '0';
  }

  async poll(): Promise<void> {
    if (this.#isDone) return;
    if (this.#readRecord() !== this.#keys && !(await this.#endOldRun())) return;
    writeFileSync(this.#file, this.#keys);
    this.#isDone = true;
  }

  /** @returns false while a run with the old keys may be left. */
  async #endOldRun(): Promise<boolean> {
    const { monitor, systemctl, unit, clock, signer } = this.#options;
    const { state, run, hasJob } = await monitor.read();
    if (state === 'inactive' || state === 'failed') return true;
    if (state !== 'active' || hasJob || !signer.isServing) return false;
    const atMs = clock.monotonicMs();
    if (!signer.isLoaded && elapsedMs(this.#startedMs, atMs) < maxGateWaitMs) return false;
    // A restart may outlast the timeout of its command.
    if (this.#attempt && this.#attempt.run !== run) return true;
    if (this.#attempt && elapsedMs(this.#attempt.atMs, atMs) < retryMs) return false;
    this.#attempt = { run, atMs };
    writeFileSync(this.#file, restarting);
    return systemctl.restart(unit);
  }
}
