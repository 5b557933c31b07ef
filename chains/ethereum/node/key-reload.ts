import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Systemctl } from '../../../adapters/os/commands.ts';
import type { Distress } from '../../../core/guard/distress.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { ClientLaunch } from '../../interface/node/launch.ts';
import type { UnitMonitor } from '../../shared/node/unit-monitor.ts';
import { hashKeySet } from '../keys/key-set.ts';
import { findAdditionObstacle } from './clients/added-keys.ts';
import { findClient } from './clients/find-client.ts';

/** Each attempt takes a key inventory. */
const retryMs = 30_000;
/** A client that starts before the gate opens may fail to prepare the duties of its first epoch. */
const maxGateWaitMs = 20_000;
/** Recorded in place of the keys, so that the next guard does not take the stop for an operator's. */
const restarting = 'restarting';

/** It has a file of its own, because release 0.5.0 reads nothing but a hash from the other. */
const clientRun = z.object({
  /** The keys with which the client was last known to start. */
  publicKeys: z.array(z.string()).readonly(),
  /** The run that was not restarted for the keys with this hash. */
  spared: z.object({ keys: z.string(), run: z.string().nullable(), reason: z.string() }).optional(),
});
type ClientRun = z.infer<typeof clientRun>;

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
  readonly readLaunch?: (() => Promise<ClientLaunch>) | undefined;
  /** What the holder's term says against a restart. */
  readonly getReasonToSpare: () => string | undefined;
}

/**
 * Restarts the client once after its keys have changed, because it lists them only at its start. A
 * restart that would probably stop all keys is left to the operator.
 */
export class KeyReload {
  readonly #options: KeyReloadOptions;
  readonly #file: string;
  readonly #runFile: string;
  readonly #keys: string;
  readonly #startedMs: MonotonicMs;
  #attempt: { readonly run: string | null; readonly atMs: MonotonicMs } | null = null;
  #isDone = false;
  #spared: ClientRun['spared'];

  constructor(options: KeyReloadOptions) {
    this.#options = options;
    this.#file = join(options.stateDir, 'client-keys');
    this.#runFile = join(options.stateDir, 'client-run.json');
    this.#keys = hashKeySet(options.signer.publicKeys);
    this.#startedMs = options.clock.monotonicMs();
  }

  get distress(): Distress | null {
    if (this.#isDone || !this.#spared) return null;
    return {
      code: 'RestartPending',
      message: `the guard has not restarted ${this.#options.unit}, so any added key waits: ${this.#spared.reason}. Correct that, then restart the client.`,
    };
  }

  #readRun(): ClientRun {
    const text = existsSync(this.#runFile) ? readFileSync(this.#runFile, 'utf8') : '';
    return tryParseJson(clientRun, text) ?? { publicKeys: [] };
  }

  #writeRun(run: ClientRun): void {
    writeFileSync(this.#runFile, JSON.stringify(run));
  }

  /** A guard of an earlier release has recorded nothing. */
  #readRecord(): string {
    return existsSync(this.#file) ? readFileSync(this.#file, 'utf8') : this.#keys;
  }

  /** A guard that has restarted for other keys must not undo a stop since the last boot. */
  async mustStayStopped(): Promise<boolean> {
    if ([this.#keys, restarting].includes(this.#readRecord())) return false;
    if (this.#readRun().spared?.keys === this.#keys) return false;
    const { systemctl, unit } = this.#options;
    const startedAt = 'InactiveExitTimestampMonotonic';
    return (await systemctl.properties(unit, [startedAt])).get(startedAt) !== '0';
  }

  async poll(): Promise<void> {
    if (this.#isDone) return;
    if (this.#readRecord() !== this.#keys && !(await this.#endOldRun())) return;
    writeFileSync(this.#file, this.#keys);
    this.#writeRun({ publicKeys: this.#options.signer.publicKeys });
    this.#isDone = true;
  }

  async #findObstacle(earlierKeys: ReadonlySet<string>): Promise<string | undefined> {
    const { signer, readLaunch } = this.#options;
    if (!readLaunch || signer.publicKeys.every((key) => earlierKeys.has(key))) return undefined;
    const client = findClient({ launch: await readLaunch(), home: undefined }, 'next');
    return client ? findAdditionObstacle(client)?.cause : undefined;
  }

  /** The decision outlasts this guard and its term, so that no failover begins with that restart. */
  async #decideToSpare(run: string | null): Promise<ClientRun['spared']> {
    const { publicKeys, spared: earlier } = this.#readRun();
    if (earlier?.keys === this.#keys) return earlier;
    const reason =
      (await this.#findObstacle(new Set(publicKeys))) ?? this.#options.getReasonToSpare();
    if (reason === undefined) return undefined;
    const spared = { keys: this.#keys, run, reason };
    this.#writeRun({ publicKeys, spared });
    return spared;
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
    this.#spared ??= await this.#decideToSpare(run);
    if (this.#spared) return this.#spared.run !== run;
    this.#attempt = { run, atMs };
    writeFileSync(this.#file, restarting);
    return systemctl.restart(unit);
  }
}
