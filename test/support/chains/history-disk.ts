import { basename } from 'node:path';
import type { StoreDisk } from '../../../chains/ethereum/node/signer/store.ts';
import type { Prng } from '../../safety/sim/prng.ts';

interface Inode {
  readonly id: number;
  text: string;
  synced: string;
}
type Entries = Map<string, Inode>;

const errnoError = (code: string): Error => Object.assign(new Error(code), { code });

/**
 * One folder in memory, with files that are appended to. A power cut tears or loses what was not
 * synced. With a journal, the folder's changes persist in order, and with any sync. Without one,
 * each may be lost until the folder itself is synced.
 */
export class HistoryDisk {
  static readonly folder = '/state';
  /** Every call after these fails, until `reboot`. */
  callsUntilPowerCut = Infinity;
  capacityBytes = Infinity;
  readonly #random: Prng;
  readonly #hasJournal: boolean;
  #visible: Entries = new Map();
  readonly #durable: Entries = new Map();
  #unsynced: ((entries: Entries) => void)[] = [];
  /** The folder has no inode. */
  readonly #handles = new Map<number, { inode: Inode | undefined; position: number }>();
  #lastId = 0;

  constructor(random: Prng, options: { readonly hasJournal: boolean }) {
    this.#random = random;
    this.#hasJournal = options.hasJournal;
  }

  get usedBytes(): number {
    return [...this.#visible.values()].reduce((sum, { text }) => sum + text.length, 0);
  }

  get openFiles(): number {
    return this.#handles.size;
  }

  reboot(): void {
    const random = this.#random;
    this.#persist(
      this.#hasJournal
        ? this.#unsynced.slice(0, random.int(this.#unsynced.length + 1))
        : this.#unsynced.filter(() => random.chance(0.5)),
    );
    for (const inode of this.#durable.values()) {
      const { text, synced } = inode;
      const torn = text.slice(0, synced.length + random.int(text.length - synced.length));
      inode.text = inode.synced = random.pick([synced, torn, torn.padEnd(text.length, '\0'), text]);
    }
    this.#visible = new Map(this.#durable);
    this.#handles.clear();
    this.callsUntilPowerCut = Infinity;
  }

  #persist(changes: readonly ((entries: Entries) => void)[]): void {
    for (const change of changes) change(this.#durable);
    this.#unsynced = [];
  }

  #change(change: (entries: Entries) => void): void {
    change(this.#visible);
    this.#unsynced.push(change);
  }

  #create(path: string): void {
    const inode = { id: ++this.#lastId, text: '', synced: '' };
    this.#change((entries) => entries.set(path, inode));
  }

  #find(path: string): Inode {
    const inode = this.#visible.get(path);
    if (!inode) throw errnoError('ENOENT');
    return inode;
  }

  #open(path: string, flags: string): number {
    if (flags === 'w' && !this.#visible.has(path)) this.#create(path);
    const inode = path === HistoryDisk.folder ? undefined : this.#find(path);
    if (inode && flags === 'w') inode.text = inode.synced = '';
    this.#handles.set(++this.#lastId, { inode, position: 0 });
    return this.#lastId;
  }

  /** Often reads less than was asked for, so that pieces end anywhere in a line. */
  #read(fd: number, buffer: Buffer): number {
    const handle = this.#handles.get(fd);
    if (!handle?.inode) throw errnoError('EBADF');
    const { inode, position } = handle;
    const count = buffer.write(inode.text.slice(position, position + 1 + this.#random.int(20_000)));
    handle.position += count;
    return count;
  }

  #write(fd: number, text: string): number {
    const inode = this.#handles.get(fd)?.inode;
    if (!inode) throw errnoError('EBADF');
    const count = Math.min(text.length, this.capacityBytes - this.usedBytes);
    if (count <= 0) throw errnoError('ENOSPC');
    inode.text += text.slice(0, count);
    return count;
  }

  #sync(fd: number): void {
    const inode = this.#handles.get(fd)?.inode;
    if (inode) inode.synced = inode.text;
    if (!inode || this.#hasJournal) this.#persist(this.#unsynced);
  }

  asDisk(): StoreDisk {
    const calls: Record<keyof StoreDisk, unknown> = {
      openSync: this.#open.bind(this),
      readSync: this.#read.bind(this),
      writeSync: this.#write.bind(this),
      fsyncSync: this.#sync.bind(this),
      closeSync: (fd: number) => this.#handles.delete(fd),
      openReader: () => Promise.reject(new Error('no file on this disk is oversized')),
      statSync: (path: string) => {
        const inode = this.#visible.get(path);
        return inode && { size: inode.text.length, ino: inode.id, ctimeMs: 0 };
      },
      renameSync: (from: string, to: string) => {
        const inode = this.#find(from);
        this.#change((entries) => entries.set(to, inode).delete(from));
      },
      rmSync: (path: string) => this.#change((entries) => entries.delete(path)),
      mkdirSync: (path: string) => {
        if (path !== HistoryDisk.folder) this.#create(path);
      },
      listFolder: () => [...this.#visible.keys()].map((path) => basename(path)),
      getBirthTime: (path: string) => String(this.#find(path).id),
    };
    return new Proxy(calls as StoreDisk, {
      get: (disk, name: keyof StoreDisk) => {
        this.callsUntilPowerCut -= 1;
        if (this.callsUntilPowerCut < 0) throw errnoError('EIO');
        return disk[name];
      },
    });
  }
}
