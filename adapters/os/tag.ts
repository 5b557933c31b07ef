import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/**
 * What a file says last, told once more by the name of an empty folder beside it: a rename, and no
 * further sync of the disk.
 *
 *     watermark.json
 *     watermark.json@consensus-105-0-3.5f2a9c1d@k3j2h1
 *
 * A copy that is put back over the file leaves the tag as it was, so the two disagree. A tag that
 * was copied itself is told by the time of its making, which no copy brings along. It is a folder,
 * for of two links to one file a rename does nothing, and says nothing.
 */

/** The calls to the disk, so that their order can be tested. */
export interface TagDisk {
  readonly mkdirSync: typeof mkdirSync;
  readonly renameSync: typeof renameSync;
  readonly rmSync: typeof rmSync;
  readonly namesIn: (folder: string) => string[];
  /** When this folder was made, as a word; `0` where the file system does not keep it. */
  readonly birthOf: (path: string) => string;
}

const unknownBirth = '0';

const timesOf = (path: string): { birth: bigint; change: bigint } => {
  const { birthtimeNs: birth, ctimeNs: change } = statSync(path, { bigint: true });
  return { birth, change };
};

/**
 * Where the kernel does not tell births (no statx), the time of the last change stands for them, of
 * every file.
 */
let tellsBirths: boolean | null = null;
const areBirthsTold = (): boolean => {
  tellsBirths ??= ['/', process.execPath].some((path) => {
    const { birth, change } = timesOf(path);
    return birth !== change;
  });
  return tellsBirths;
};

export const tagDisk: TagDisk = {
  mkdirSync,
  renameSync,
  rmSync,
  namesIn: (folder) => readdirSync(folder),
  birthOf: (path) => (areBirthsTold() ? timesOf(path).birth.toString(36) : unknownBirth),
};

export interface FoundTags {
  /** Of all that are there. More than one: somebody has put a copy back. */
  readonly words: readonly string[];
  /** The word of the one that was made here, and of no copy. */
  readonly own: string | null;
}

export class Tag {
  readonly #file: string;
  readonly #disk: TagDisk;
  /** The tag that is renamed next; null when the folder has to be looked at. */
  #own: { readonly path: string; readonly birth: string } | null = null;
  /** No other stands beside it. */
  #isAlone = false;

  constructor(file: string, disk: TagDisk = tagDisk) {
    this.#file = file;
    this.#disk = disk;
  }

  #found(): { path: string; word: string; birth: string; isOwn: boolean }[] {
    const folder = dirname(this.#file);
    const begin = `${basename(this.#file)}@`;
    return this.#namesIn(folder).flatMap((name) => {
      const [word, birth, ...more] = name.startsWith(begin)
        ? name.slice(begin.length).split('@')
        : [];
      if (word === undefined || birth === undefined || more.length > 0) return [];
      const path = join(folder, name);
      return [
        { path, word, birth, isOwn: birth === unknownBirth || birth === this.#disk.birthOf(path) },
      ];
    });
  }

  #namesIn(folder: string): string[] {
    try {
      return this.#disk.namesIn(folder);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  read(): FoundTags {
    this.#own = null;
    this.#isAlone = false;
    const found = this.#found();
    return {
      words: found.map(({ word }) => word),
      own: found.find(({ isOwn }) => isOwn)?.word ?? null,
    };
  }

  /** True when there is one to rename. */
  get isThere(): boolean {
    return this.#look() !== null;
  }

  #look(): { readonly path: string; readonly birth: string } | null {
    this.#own ??= this.#found().find(({ isOwn }) => isOwn) ?? null;
    return this.#own;
  }

  /**
   * From now on there is this one alone. Durable once the folder is synced.
   * @throws when the disk does not take it.
   */
  write(word: string): void {
    const before = this.#look();
    this.#own = null;
    const now = (before && this.#rename(before, word)) ?? this.#make(word);
    // Others are of copies, and what they say counts already in what is written now.
    if (!this.#isAlone) this.#clear(now.path);
    this.#isAlone = true;
    this.#own = now;
  }

  #pathOf(word: string, birth: string): string {
    return `${this.#file}@${word}@${birth}`;
  }

  /**
   * Null when it is gone, or lies in a lower layer of an overlay, where no folder is renamed: who
   * writes knows what it said.
   */
  #rename(
    { path, birth }: { readonly path: string; readonly birth: string },
    word: string,
  ): { path: string; birth: string } | null {
    const next = this.#pathOf(word, birth);
    if (next === path) return { path, birth };
    try {
      this.#disk.renameSync(path, next);
      return { path: next, birth };
    } catch (error) {
      if (!['ENOENT', 'EXDEV'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      this.#isAlone = false;
      return null;
    }
  }

  #make(word: string): { path: string; birth: string } {
    const fresh = `${this.#file}@new`;
    this.#disk.rmSync(fresh, { recursive: true, force: true });
    this.#disk.mkdirSync(fresh, { mode: 0o700 });
    const birth = this.#disk.birthOf(fresh);
    const path = this.#pathOf(word, birth);
    this.#disk.renameSync(fresh, path);
    return { path, birth };
  }

  remove(): void {
    this.#own = null;
    this.#isAlone = false;
    this.#clear();
  }

  #clear(but?: string): void {
    for (const { path } of this.#found()) {
      if (path !== but) this.#disk.rmSync(path, { recursive: true, force: true });
    }
  }
}
