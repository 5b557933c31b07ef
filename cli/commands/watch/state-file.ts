import { existsSync, mkdirSync, readFileSync, realpathSync, renameSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join } from 'node:path';
import * as z from 'zod';
import { replaceDurably } from '../../../adapters/os/durable.ts';
import { hashJson } from '../../../core/canonical.ts';
import { isRecord } from '../../../core/config/chain-rules.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { healthRecord, toStoredRecord, type HealthRecord } from '../../../core/health/record.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';
import type { ValidatorHealth } from '../../../core/view/health-alerts.ts';
import { tryLock } from './lock.ts';
import { storedAlert, type StoredAlert } from './outbox.ts';

/** What `baton watch` keeps between runs. It contains no URL and no secret. */

const format = 'baton-watch';
const version = 1;

const stateSchema = z.object({
  version: z.literal(version),
  savedMs: z.number(),
  /** `chain` is a hash of the network and keys that the id named. */
  validators: z.record(z.string(), z.object({ chain: z.string(), record: healthRecord })),
  alerts: z.array(storedAlert),
});

export interface SavedState {
  readonly records: ReadonlyMap<string, HealthRecord>;
  readonly alerts: readonly StoredAlert[];
  /** Why nothing was restored from a file that existed. */
  readonly warning?: string;
}

export const emptyState: SavedState = { records: new Map(), alerts: [] };

/** After a longer break, the last verdict says nothing about the present. */
const maxBreakMs = 120_000;

const restoreRecord = (record: HealthRecord, breakMs: number): HealthRecord => {
  // The totals are counters in Prometheus, which must not step back to the last save.
  const duties = Object.fromEntries(
    Object.entries(record.duties).map(([kind, { at }]) => [kind, { at, done: 0, missed: 0 }]),
  );
  // A restart may follow a change of the vantages, so duty health is read at once.
  const reading = record.reading && { reading: { ...record.reading, nextMs: 0 } };
  if (breakMs >= 0 && breakMs <= maxBreakMs) return { ...record, ...reading, duties };
  const { probe: _probe, ...rest } = record;
  const conditions = record.conditions.filter(({ notified }) => notified !== undefined);
  return { ...rest, ...reading, duties, conditions, recent: '' };
};

/** @param source identifies what is watched: a file's path, or the validators' keys. */
export const getDefaultStatePath = (
  source: unknown,
  env: Readonly<Record<string, string | undefined>>,
): string => {
  // systemd gives each service its own folder.
  const [service] = env['STATE_DIRECTORY']?.split(':') ?? [];
  if (service) return join(service, 'watch.json');
  const xdg = env['XDG_STATE_HOME'] ?? '';
  const folder = isAbsolute(xdg) ? xdg : join(homedir(), '.local', 'state');
  return join(folder, 'baton', `watch-${hashJson(source).slice(0, 12)}.json`);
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
  readonly close: () => void;
  readonly #chainHashes = new WeakMap<MonitoredConfig, string>();

  private constructor(path: string, unlock: () => void) {
    this.path = path;
    this.close = unlock;
  }

  /** @throws BatonError StillInUse if another watcher has it, or InputInvalid. */
  static async open(file: string): Promise<StateFile> {
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      const path = existsSync(file)
        ? realpathSync(file)
        : join(realpathSync(dirname(file)), basename(file));
      if (isOtherFile(path)) throw new Error('it is not a state file of baton watch');
      const unlock = await tryLock(path);
      if (unlock) return new StateFile(path, unlock);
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

  /** Returns the records of those validators that still have the same id, network and keys. */
  load(fleet: readonly MonitoredConfig[], nowMs: number): SavedState {
    if (!existsSync(this.path)) return emptyState;
    const value = tryParseAnyJson(readFileSync(this.path, 'utf8'));
    const { data } = stateSchema.safeParse(value);
    if (!data) return { ...emptyState, warning: this.#setAside(value, nowMs) };
    const saved = new Map(Object.entries(data.validators));
    const records = new Map<string, HealthRecord>();
    for (const config of fleet) {
      const entry = saved.get(config.id);
      if (entry?.chain !== this.#hashChain(config)) continue;
      records.set(config.id, restoreRecord(entry.record, nowMs - data.savedMs));
    }
    return { records, alerts: data.alerts };
  }

  /** Replaces the file atomically and durably. @throws Error if the disk refuses. */
  save(fleet: readonly ValidatorHealth[], alerts: readonly StoredAlert[], savedMs: number): void {
    const validators = Object.fromEntries(
      fleet.map(({ config, record }) => [
        config.id,
        { chain: this.#hashChain(config), record: toStoredRecord(record) },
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
