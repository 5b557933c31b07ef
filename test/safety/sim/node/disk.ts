import { basename, dirname } from 'node:path';
import type { EntryStats } from '../../../../adapters/os/disk.ts';
import type { Disk } from '../../../../chains/shared/signer/watermark-file.ts';
import type { Prng } from '../prng.ts';

/**
 * An in-memory disk. Unsynced changes are visible until a power loss, and each is then lost or kept
 * at random. A folder is an entry that holds its creation time.
 */

/** A file, whatever its names are. */
interface Inode {
  text: string;
  syncedText: string;
  /** Counts the changes on this disk, in place of a time. */
  changedAt: number;
  readonly isFolder: boolean;
}

/**
 * A change whose folder has not been synced: the new file, or null for a deletion, and the durable
 * name that a rename removes.
 */
interface Pending {
  readonly inode: Inode | null;
  readonly from: string | null;
}

/** How many earlier contents of a file a backup may hold. */
const keptCopies = 20;

const countBlocks = (text: string): number => Math.ceil(Buffer.byteLength(text) / 4_096);

const errnoError = (code: string): Error => Object.assign(new Error(code), { code });

export class SimDisk {
  /** No block is free, and one that is freed goes to whatever has filled the disk. */
  full = false;
  /** If so, even an overwrite needs a free block. The first fault that fills the disk draws it. */
  isCopyOnWrite: boolean | null = null;
  /** Counts down with each call. The power is lost at 0. */
  tearAfter: number | null = null;
  readonly #visible = new Map<string, Inode>();
  readonly #durable = new Map<string, Inode>();
  readonly #unsynced = new Map<string, Pending>();
  readonly #copies = new Map<string, string[]>();
  /** Null for the folder that holds all entries. */
  readonly #handles = new Map<number, Inode | null>();
  readonly #random: Prng;
  readonly #onTear: () => void;
  readonly #onDurable: (file: string, text: string) => void;
  #next = 3;
  #births = 0;
  #changes = 0;
  #tears = 0;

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
    return this.#visible.get(file)?.text;
  }

  /** An operator writes a file. */
  put(file: string, text: string): void {
    const inode = this.#createInode(text);
    this.#durable.set(file, inode);
    this.#visible.set(file, inode);
  }

  /** Another program takes all free space. */
  fillUp(): void {
    this.isCopyOnWrite ??= this.#random.chance(0.5);
    this.full = true;
  }

  clear(): void {
    this.#visible.clear();
    this.#durable.clear();
    this.#unsynced.clear();
  }

  /** Becomes a block-level copy of another disk. */
  copyFrom(other: SimDisk): void {
    this.clear();
    this.#changes = other.#changes;
    // The clone keeps two names of one file together.
    for (const [file, inode] of structuredClone(other.#durable)) {
      inode.text = inode.syncedText;
      this.#durable.set(file, inode);
      this.#visible.set(file, inode);
    }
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
    for (const [file, inode] of this.#durable) {
      this.#visible.set(file, inode);
      const { text, syncedText } = inode;
      if (text === syncedText) continue;
      const tornAt = this.#random.int(text.length + 1);
      const torn = text.slice(0, tornAt) + syncedText.slice(tornAt);
      inode.text = this.#random.pick([syncedText, torn, text]);
      this.#syncFile(inode);
    }
    this.#handles.clear();
    this.tearAfter = null;
  }

  #createInode(text: string, isFolder = false): Inode {
    return { text, syncedText: text, changedAt: ++this.#changes, isFolder };
  }

  #settle(file: string, { inode, from }: Pending): void {
    if (from !== null) this.#durable.delete(from);
    if (inode === null) {
      this.#durable.delete(file);
      return;
    }
    const before = this.#durable.get(file)?.syncedText;
    if (before !== undefined) {
      this.#copies.set(file, [...(this.#copies.get(file) ?? []), before].slice(-keptCopies));
    }
    this.#durable.set(file, inode);
    this.#onDurable(file, inode.syncedText);
  }

  #syncFile(inode: Inode): void {
    inode.syncedText = inode.text;
    this.#durable.forEach((other, file) => {
      if (other === inode) this.#onDurable(file, inode.text);
    });
  }

  #step(): void {
    if (this.tearAfter === null) return;
    this.tearAfter -= 1;
    if (this.tearAfter > 0) return;
    this.tearAfter = null;
    this.#tears += 1;
    this.#onTear();
    throw errnoError('EIO');
  }

  #find(path: string): Inode {
    const inode = this.#visible.get(path);
    if (!inode) throw errnoError('ENOENT');
    return inode;
  }

  #findOpen(fd: number): Inode {
    const inode = this.#handles.get(fd);
    if (!inode) throw errnoError('EBADF');
    return inode;
  }

  #addName(path: string, inode: Inode, from: string | null = null): Inode {
    if (this.#visible.has(path)) throw errnoError('EEXIST');
    inode.changedAt = ++this.#changes;
    this.#visible.set(path, inode);
    this.#unsynced.set(path, { inode, from });
    return inode;
  }

  /** @returns the name by which a power loss would bring the entry back, if there is one. */
  #removeName(path: string): string | null {
    const pending = this.#unsynced.get(path);
    this.#visible.delete(path);
    this.#unsynced.delete(path);
    return pending?.from ?? (this.#durable.has(path) ? path : null);
  }

  #openFile(path: string, flags: string): Inode {
    if (flags === 'r+') return this.#find(path);
    const inode = this.#visible.get(path);
    if (!inode || flags === 'wx') return this.#addName(path, this.#createInode(''));
    inode.text = '';
    return inode;
  }

  #stat(path: string): EntryStats | undefined {
    const inode = this.#visible.get(path);
    if (!inode) return undefined;
    return {
      isFile: () => !inode.isFolder,
      nlink: [...this.#visible.values()].filter((other) => other === inode).length,
      size: Buffer.byteLength(inode.text),
      ctimeMs: inode.changedAt,
    };
  }

  /** The calls of one process. It writes each file with one call, from the start. */
  asDisk(): Disk {
    const tears = this.#tears;
    const step = (): void => {
      // A process that catches the error of a power loss has ended all the same.
      if (tears !== this.#tears) throw errnoError('EIO');
      this.#step();
    };
    const disk: Record<keyof Disk, unknown> = {
      openSync: (path: string, flags: string): number => {
        step();
        this.#next += 1;
        this.#handles.set(this.#next, flags === 'r' ? null : this.#openFile(path, flags));
        return this.#next;
      },
      writeSync: (fd: number, text: string): number => {
        step();
        const inode = this.#findOpen(fd);
        if (this.full && (this.isCopyOnWrite || countBlocks(text) > countBlocks(inode.text))) {
          throw errnoError('ENOSPC');
        }
        inode.text = text + inode.text.slice(text.length);
        return Buffer.byteLength(text);
      },
      ftruncateSync: (fd: number, bytes: number): void => {
        step();
        const inode = this.#findOpen(fd);
        inode.text = Buffer.from(inode.text).toString('utf8', 0, bytes);
      },
      fsyncSync: (fd: number): void => {
        step();
        if (this.#handles.get(fd) !== null) {
          this.#syncFile(this.#findOpen(fd));
          return;
        }
        for (const [name, pending] of this.#unsynced) this.#settle(name, pending);
        this.#unsynced.clear();
      },
      fdatasyncSync: (fd: number): void => {
        step();
        this.#syncFile(this.#findOpen(fd));
      },
      closeSync: (fd: number): void => {
        this.#handles.delete(fd);
      },
      renameSync: (from: string, to: string): void => {
        step();
        const inode = this.#find(from);
        this.#visible.delete(to);
        this.#addName(to, inode, this.#removeName(from));
      },
      linkSync: (file: string, name: string): void => {
        step();
        this.#addName(name, this.#find(file));
      },
      lstatSync: (path: string) => this.#stat(path),
      readFileSync: (file: string): string => this.#find(file).text,
      rmSync: (path: string): void => {
        const from = this.#removeName(path);
        if (from !== null) this.#unsynced.set(path, { inode: null, from });
      },
      mkdirSync: (folder: string, options?: { recursive?: boolean }): undefined => {
        if (options?.recursive === true) return;
        step();
        if (this.full) throw errnoError('ENOSPC');
        this.#births += 1;
        this.#addName(folder, this.#createInode(`made ${this.#births}`, true));
      },
      listFolder: (folder: string): string[] =>
        [...this.#visible.keys()]
          .filter((name) => dirname(name) === folder)
          .map((name) => basename(name)),
      getBirthTime: (folder: string): string => (this.read(folder) ?? '').replace('made ', ''),
    };
    return disk as Disk;
  }
}
