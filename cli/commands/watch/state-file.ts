import { existsSync, mkdirSync, readFileSync, realpathSync, renameSync, statSync } from 'node:fs';
import type { RequestListener, Server } from 'node:http';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { replaceDurably } from '../../../adapters/os/durable.ts';
import { hashJson } from '../../../core/canonical.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { pauseRecord, type Pause } from '../../../core/failover/limits/pause.ts';
import { healthRecord, toStoredRecord, type HealthRecord } from '../../../core/health/record.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { tryLock } from './lock.ts';
import { storedAlert, type StoredAlert } from './outbox.ts';
import type { PausesByValidator } from './pauses.ts';
import { withReadingDue } from './reload.ts';

/** What `baton watch` keeps between runs. It contains no URL and no secret. */

const format = 'baton-watch';
const version = 1;

const stateSchema = z.object({
  version: z.literal(version),
  savedMs: z.number(),
  /** `chain` is a hash of the network and keys that the id named. */
  validators: z.record(
    z.string(),
    z.object({ chain: z.string(), record: healthRecord, pause: pauseRecord.optional() }),
  ),
  alerts: z.array(storedAlert),
});

export interface SavedState {
  readonly records: ReadonlyMap<string, HealthRecord>;
  readonly alerts: readonly StoredAlert[];
  readonly pauses: PausesByValidator;
  /** Why nothing was restored from a file that existed. */
  readonly warning?: string;
}

export const emptyState: SavedState = { records: new Map(), alerts: [], pauses: new Map() };

/** After a longer break, the last verdict says nothing about the present. */
const maxBreakMs = 120_000;

const restoreRecord = (record: HealthRecord, breakMs: number): HealthRecord => {
  // The totals are counters in Prometheus, which must not step back to the last save.
  const duties = Object.fromEntries(
    Object.entries(record.duties).map(([kind, { at }]) => [kind, { at, done: 0, missed: 0 }]),
  );
  if (breakMs >= 0 && breakMs <= maxBreakMs) return { ...record, duties };
  const { probe: _probe, ...rest } = record;
  const conditions = record.conditions.filter(({ notified }) => notified !== undefined);
  return { ...rest, duties, conditions, recent: '' };
};

/** A damaged state file is set aside, which must not happen to a file that was named by mistake. */
const isOtherFile = (path: string): boolean => {
  if (!existsSync(path)) return false;
  if (!statSync(path).isFile() || /\.ya?ml$/.test(path)) return true;
  const value = tryParseAnyJson(readFileSync(path, 'utf8'));
  return isRecord(value) && value['format'] !== format && !('version' in value);
};

export class StateFile {
  readonly path: string;
  readonly #lock: Server;
  readonly #chainHashes = new WeakMap<MonitoredConfig, string>();

  private constructor(path: string, lock: Server) {
    this.path = path;
    this.#lock = lock;
  }

  /** @throws BatonError StillInUse if another watcher has it, or InputInvalid. */
  static async open(file: string): Promise<StateFile> {
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      const path = existsSync(file)
        ? realpathSync(file)
        : join(realpathSync(dirname(file)), basename(file));
      if (isOtherFile(path)) throw new Error('it is not a state file of baton watch');
      const lock = await tryLock(path);
      if (lock) return new StateFile(path, lock);
    } catch (cause) {
      throw new BatonError(
        'InputInvalid',
        `cannot keep state in ${file}: ${(cause as Error).message}`,
        {
          cause,
          field: '--state',
          fix: 'Name another file with --state, or use --no-state.',
        },
      );
    }
    throw new BatonError('StillInUse', `another baton watch is running with the state in ${file}`, {
      field: '--state',
      fix: 'Stop that one, or watch beside it with --once or --no-state.',
    });
  }

  /** Other commands reach this watch through the lock's socket. */
  serve(listener: RequestListener): void {
    this.#lock.on('request', listener);
  }

  readonly close = (): void => {
    this.#lock.close().closeAllConnections();
  };

  /** Returns the records of those validators that still have the same id, network and keys. */
  load(fleet: readonly MonitoredConfig[], nowMs: number): SavedState {
    if (!existsSync(this.path)) return emptyState;
    const value = tryParseAnyJson(readFileSync(this.path, 'utf8'));
    const { data } = stateSchema.safeParse(value);
    if (!data) return { ...emptyState, warning: this.#setAside(value, nowMs) };
    const saved = new Map(Object.entries(data.validators));
    const records = new Map<string, HealthRecord>();
    const pauses = new Map<ValidatorId, Pause>();
    for (const config of fleet) {
      const entry = saved.get(config.id);
      if (entry?.pause) pauses.set(config.id, entry.pause);
      if (entry?.chain !== this.#hashChain(config)) continue;
      records.set(config.id, restoreRecord(withReadingDue(entry.record), nowMs - data.savedMs));
    }
    return { records, alerts: data.alerts, pauses };
  }

  /** Replaces the file atomically and durably. @throws Error if the disk refuses. */
  save(
    fleet: readonly ValidatorHealth[],
    { alerts, pauses }: Pick<SavedState, 'alerts' | 'pauses'>,
    savedMs: number,
  ): void {
    const validators = Object.fromEntries(
      fleet.map(({ config, record }) => [
        config.id,
        {
          chain: this.#hashChain(config),
          record: toStoredRecord(record),
          pause: pauses.get(config.id),
        },
      ]),
    );
    replaceDurably({
      file: this.path,
      temporary: `${this.path}.tmp`,
      text: `${JSON.stringify({ format, version, savedMs, alerts, validators })}\n`,
      description: 'the state',
    });
  }

  #hashChain(config: MonitoredConfig): string {
    const hash = this.#chainHashes.get(config) ?? hashJson(config.chain).slice(0, 16);
    this.#chainHashes.set(config, hash);
    return hash;
  }

  #setAside(value: unknown, nowMs: number): string {
    const isNewer = z.object({ version: z.number().gt(version) }).safeParse(value).success;
    const aside = `${this.path}.unreadable-${Math.floor(nowMs / 1_000)}`;
    renameSync(this.path, aside);
    const cause = isNewer ? 'was written by a newer Baton' : 'is damaged';
    return `The state file ${cause}, and was moved to ${aside}. Problems that persist will alert again. Close any other open alert by hand.`;
  }
}
