import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { replaceDurably, syncFolder } from '../../../adapters/os/durable.ts';
import { logFailure, logUnlessMissing } from '../../../adapters/os/failure-log.ts';
import type { Clock } from '../../../core/safety/time.ts';
import {
  listCurrent,
  listRegistered,
  type KeyName,
  type StashKeys,
} from '../protocol/stash-keys.ts';

/**
 * Remembers which of the stash's keys this node has, because a stopped node cannot be asked, and how
 * it came by them, because the chain does not show a copy.
 * - `absent`: it lacks the key.
 * - `chosen`: the stash registered a key that this standby already had. It signs without the lease.
 * - `leased`: it had the key as the holder, or may have a copy. It signs only with the lease.
 */
const keyStatus = z.enum(['absent', 'chosen', 'leased']);
type KeyStatus = z.infer<typeof keyStatus>;

const stored = z.object({
  stash: z.string(),
  /** `unasked`: the guard stopped it before it had ever responded. */
  role: z.enum(['unasked', 'standby', 'leased']),
  session: z.number(),
  seenMs: z.number(),
  keys: z.record(z.string(), keyStatus),
});
type Stored = z.infer<typeof stored>;

/** The status of the keys that count now. `changed`: the node was never asked about them. */
export type Standing = KeyStatus | 'partly-leased' | 'changed' | 'unknown';

/** New keys count only after a whole session, which lasts one hour on Kusama and four on Polkadot. */
const validForMs = 50 * 60_000;
const refreshMs = 60_000;

const load = <T>(file: string, schema: z.ZodType<T>): T | null => {
  try {
    return schema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch (error) {
    logUnlessMissing(`Reading ${file}`, error);
    return null;
  }
};

/** Null deletes the file. */
const store = (file: string, value: Stored | number | null): void => {
  if (value !== null) {
    const text = JSON.stringify(value);
    replaceDurably({ file, temporary: `${file}.tmp`, text, description: file });
  } else if (existsSync(file)) {
    rmSync(file);
    syncFolder(dirname(file));
  }
};

/**
 * All that guards up to 0.4.0 store: when the chain last listed none of a standby's keys, or 0 once
 * it does. Only a standby has this marker.
 */
const toMarker = ({ role, keys, seenMs }: Stored): number | null => {
  if (role !== 'standby') return null;
  return Object.values(keys).every((status) => status === 'absent') ? seenMs : 0;
};

/** They differ after a rollback, or a power cut between their writes. The marker is then the newer. */
const applyMarker = (record: Stored, marker: number | null): Stored => {
  if (marker === toMarker(record)) return record;
  const role = marker === null ? 'leased' : 'standby';
  return { ...record, role, seenMs: marker ?? 0, keys: role === record.role ? record.keys : {} };
};

interface KeyRecordOptions {
  readonly stateDir: string;
  readonly stash: string;
  readonly clock: Pick<Clock, 'epochMs'>;
}

export class KeyRecord {
  readonly file: string;
  readonly #markerFile: string;
  readonly #clock: KeyRecordOptions['clock'];
  readonly #blank: Stored;
  #stored: Stored | null;

  constructor({ stateDir, stash, clock }: KeyRecordOptions) {
    this.file = join(stateDir, 'session-keys.json');
    this.#markerFile = join(stateDir, 'unnamed');
    this.#clock = clock;
    this.#blank = { stash, role: 'unasked', session: 0, seenMs: 0, keys: {} };
    const marker = load(this.#markerFile, z.number());
    const record = load(this.file, stored) ?? (marker === null ? null : this.#blank);
    this.#stored = record?.stash === stash ? applyMarker(record, marker) : null;
  }

  /** Null without a record. */
  get role(): Stored['role'] | null {
    return this.#stored?.role ?? null;
  }

  /** An endpoint that shows an earlier session lags, whatever it says of itself. */
  get session(): number {
    return this.#stored?.session ?? 0;
  }

  /** A copied keystore has the retired keys too, so the node is also asked about these. */
  get names(): KeyName[] {
    return Object.keys(this.#stored?.keys ?? {});
  }

  /** The registered keys that this node has. */
  get ownNames(): KeyName[] {
    return this.names.filter((name) => this.#stored?.keys[name] !== 'absent');
  }

  #isYoungerThan(lengthMs: number): boolean {
    const seenMs = this.#stored?.seenMs ?? 0;
    const ageMs = this.#clock.epochMs() - seenMs;
    return seenMs > 0 && ageMs >= 0 && ageMs < lengthMs;
  }

  /** @param chain null if the chain cannot be read. */
  getStanding(chain: StashKeys | null): Standing {
    const { keys } = this.#stored ?? this.#blank;
    const findCommon = (names: readonly KeyName[]): KeyStatus | undefined =>
      keyStatus.options.find((status) => names.every((name) => keys[name] === status));
    if (chain === null || this.names.length === 0) {
      return (this.#isYoungerThan(validForMs) && findCommon(this.names)) || 'unknown';
    }
    const current = listCurrent(chain);
    if (listRegistered(chain).some((name) => keys[name] === 'leased')) {
      return findCommon(current) === 'leased' ? 'leased' : 'partly-leased';
    }
    if (current.some((name) => keys[name] === 'chosen')) return 'chosen';
    return findCommon(current) ?? 'changed';
  }

  #needsLease(chain: StashKeys, owned: ReadonlySet<KeyName>, isHolder: boolean): boolean {
    const { role, keys } = this.#stored ?? this.#blank;
    const canSign = listCurrent(chain).some((name) => owned.has(name));
    if (isHolder) return canSign;
    // A node creates its own keys before the stash registers them, so one that comes later is a copy.
    const hasCopy = [...owned].some((name) => keys[name] === 'absent');
    const hasLeased = listRegistered(chain).some(
      (name) => owned.has(name) && keys[name] === 'leased',
    );
    return hasCopy || hasLeased || (canSign && role !== 'standby');
  }

  /** Records what the node has answered just now. */
  onAnswer(chain: StashKeys, owned: ReadonlySet<KeyName>, isHolder: boolean): void {
    const before = this.#stored ?? this.#blank;
    const ownedStatus = this.#needsLease(chain, owned, isHolder) ? 'leased' : 'chosen';
    const getStatus = (name: KeyName): KeyStatus => {
      if (owned.has(name)) return ownedStatus;
      // A keystore that was unreadable for a moment must not look like a copy afterwards.
      return before.keys[name] === 'chosen' ? 'chosen' : 'absent';
    };
    const keys = Object.fromEntries(listRegistered(chain).map((name) => [name, getStatus(name)]));
    const role = Object.values(keys).includes('leased') ? 'leased' : 'standby';
    const record: Stored = { ...before, role, session: chain.session, keys };
    if (isDeepStrictEqual(record, before) && this.#isYoungerThan(refreshMs)) return;
    this.#save({ ...record, seenMs: this.#clock.epochMs() });
  }

  onActivated(): void {
    const before = this.#stored ?? this.#blank;
    const keys = { ...before.keys };
    for (const name of this.names) if (keys[name] === 'chosen') keys[name] = 'leased';
    const seenMs = this.names.length === 0 ? 0 : before.seenMs;
    this.#save({ ...before, role: 'leased', seenMs, keys });
  }

  /** Somebody wanted this node to run, so the guard may start it again to ask it. */
  onStopped(): void {
    if (this.#stored === null) this.#save(this.#blank);
  }

  #save(record: Stored): void {
    this.#stored = record;
    try {
      store(this.#markerFile, toMarker(record));
      store(this.file, record);
    } catch (error) {
      logFailure(`Saving ${this.file}`, error);
      if (record.role !== 'standby') this.#discardFile();
    }
  }

  /** Without a record the next guard starts nothing. With an outdated one it might. */
  #discardFile(): void {
    try {
      rmSync(this.file, { force: true });
    } catch (error) {
      logFailure(`Deleting ${this.file}`, error);
    }
  }
}
