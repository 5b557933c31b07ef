import { basename, dirname } from 'node:path';
import type { Disk } from '../../../../chains/shared/signer/watermark-file.ts';
import type { Prng } from '../prng.ts';

/**
 * An in-memory disk. Unsynced changes are visible until a power loss, and each is then lost or kept
 * at random. A folder is an entry that holds its creation time.
 */

/**
 * A change whose folder has not been synced: the new content, or null for a deletion, and the
 * durable name that a rename removes.
 */
interface Pending {
  readonly text: string | null;
  readonly from: string | null;
}

/** How many earlier contents of a file a backup may hold. */
const keptCopies = 20;

interface Handle {
  readonly file: string;
  readonly folder: boolean;
}

const errnoError = (code: string): Error => Object.assign(new Error(code), { code });

export class SimDisk {
  full = false;
  /** Counts down with each call. The power is lost at 0. */
  tearAfter: number | null = null;
  readonly #visible = new Map<string, string>();
  readonly #durable = new Map<string, string>();
  readonly #unsynced = new Map<string, Pending>();
  readonly #copies = new Map<string, string[]>();
  readonly #handles = new Map<number, Handle>();
  readonly #random: Prng;
  readonly #onTear: () => void;
  readonly #onDurable: (file: string, text: string) => void;
  #next = 3;
  #births = 0;

  constructor(options: {
    random: Prng;
    onTear: () => void;
    onDurable: (file: string, text: string) => void;
  }) {
    this.#random = options.random;
    this.#onTear = options.onTear;
    this.#onDurable = options.onDurable;
  }

  read(file: string): string | undefined {
    return this.#visible.get(file);
  }

  /** An operator writes a file. */
  put(file: string, text: string): void {
    this.#durable.set(file, text);
    this.#visible.set(file, text);
  }

  /** Becomes a block-level copy of another disk. */
  copyFrom(other: SimDisk): void {
    this.#visible.clear();
    this.#durable.clear();
    this.#unsynced.clear();
    for (const [file, text] of other.#durable) this.put(file, text);
  }

  /** An operator restores this one file from an earlier backup. */
  restoreFile(file: string): void {
    const copies = this.#copies.get(file) ?? [];
    if (copies.length > 0) this.put(file, this.#random.pick(copies));
  }

  /** Simulates a power loss. */
  crash(): void {
    for (const [file, pending] of this.#unsynced) {
      if (this.#random.chance(0.5)) this.#settle(file, pending);
    }
    this.#unsynced.clear();
    this.#visible.clear();
    for (const [file, text] of this.#durable) this.#visible.set(file, text);
    this.#handles.clear();
    this.tearAfter = null;
  }

  #settle(file: string, { text, from }: Pending): void {
    if (from !== null) this.#durable.delete(from);
    if (text === null) {
      this.#durable.delete(file);
      return;
    }
    const before = this.#durable.get(file);
    if (before !== undefined) {
      this.#copies.set(file, [...(this.#copies.get(file) ?? []), before].slice(-keptCopies));
    }
    this.#durable.set(file, text);
    this.#onDurable(file, text);
  }

  #step(): void {
    if (this.tearAfter === null) return;
    this.tearAfter -= 1;
    if (this.tearAfter > 0) return;
    this.tearAfter = null;
    this.#onTear();
    throw errnoError('EIO');
  }

  #handle(fd: number): Handle {
    const found = this.#handles.get(fd);
    if (!found) throw errnoError('EBADF');
    return found;
  }

  /** Implements the calls that chains/shared/signer/watermark-file.ts makes. */
  asDisk(): Disk {
    const disk: Record<keyof Disk, unknown> = {
      openSync: (file: string, flags: string): number => {
        this.#step();
        if (flags === 'w') {
          if (this.full) throw errnoError('ENOSPC');
          this.#visible.set(file, '');
        }
        this.#next += 1;
        this.#handles.set(this.#next, { file, folder: flags === 'r' });
        return this.#next;
      },
      writeSync: (fd: number, text: string): number => {
        this.#step();
        if (this.full) throw errnoError('ENOSPC');
        this.#visible.set(this.#handle(fd).file, text);
        return Buffer.byteLength(text);
      },
      fsyncSync: (fd: number): void => {
        this.#step();
        const { file, folder } = this.#handle(fd);
        if (!folder) {
          this.#unsynced.set(file, { text: this.#visible.get(file) ?? '', from: null });
          return;
        }
        for (const [name, pending] of this.#unsynced) this.#settle(name, pending);
        this.#unsynced.clear();
      },
      closeSync: (fd: number): void => {
        this.#handles.delete(fd);
      },
      renameSync: (from: string, to: string): void => {
        this.#step();
        const text = this.#visible.get(from);
        if (text === undefined) throw errnoError('ENOENT');
        this.#visible.set(to, text);
        this.#visible.delete(from);
        const pending = this.#unsynced.get(from);
        this.#unsynced.delete(from);
        if (pending !== undefined) this.#unsynced.set(to, pending);
        else if (this.#durable.has(from)) this.#unsynced.set(to, { text, from });
      },
      readFileSync: (file: string): string => {
        const found = this.#visible.get(file);
        if (found === undefined) throw errnoError('ENOENT');
        return found;
      },
      rmSync: (file: string): void => {
        this.#visible.delete(file);
        const from = this.#unsynced.get(file)?.from ?? null;
        this.#unsynced.delete(file);
        if (from !== null || this.#durable.has(file)) {
          this.#unsynced.set(file, { text: null, from });
        }
      },
      mkdirSync: (folder: string, options?: { recursive?: boolean }): undefined => {
        if (options?.recursive === true) return;
        this.#step();
        if (this.full) throw errnoError('ENOSPC');
        if (this.#visible.has(folder)) throw errnoError('EEXIST');
        this.#births += 1;
        const text = `made ${this.#births}`;
        this.#visible.set(folder, text);
        this.#unsynced.set(folder, { text, from: null });
      },
      listFolder: (folder: string): string[] =>
        [...this.#visible.keys()]
          .filter((name) => dirname(name) === folder)
          .map((name) => basename(name)),
      getBirthTime: (folder: string): string =>
        (this.#visible.get(folder) ?? '').replace('made ', ''),
    };
    return disk as Disk;
  }
}
