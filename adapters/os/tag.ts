import { mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/**
 * Detects a file that was restored from a copy. A tag is an empty folder beside the file, whose
 * name repeats the file's latest state as a *label*. Updating it costs one rename and no extra
 * sync.
 *
 *     watermark.json
 *     watermark.json@consensus-105-0-3.5f2a9c1d@k3j2h1
 *
 * Restoring the file leaves the tag unchanged, so the two disagree. A copied tag is recognized by
 * its birth time, which a copy does not preserve. The tag is a folder because renaming between two
 * hard links to one file silently does nothing.
 */

/** The file system calls, injected so that tests can check their order. */
export interface TagDisk {
  readonly mkdirSync: typeof mkdirSync;
  readonly renameSync: typeof renameSync;
  readonly rmSync: typeof rmSync;
  readonly listFolder: (folder: string) => string[];
  /** The folder's birth time in base 36; `0` if the file system does not record it. */
  readonly getBirthTime: (path: string) => string;
}

const unknownBirth = '0';

const readTimes = (path: string): { birth: bigint; change: bigint } => {
  const { birthtimeNs: birth, ctimeNs: change } = statSync(path, { bigint: true });
  return { birth, change };
};

/**
 * If the kernel has no birth times (no statx), Node reports the change time instead, for every
 * file.
 */
let hasBirthTimes: boolean | null = null;
const supportsBirthTimes = (): boolean => {
  hasBirthTimes ??= ['/', process.execPath].some((path) => {
    const { birth, change } = readTimes(path);
    return birth !== change;
  });
  return hasBirthTimes;
};

export const tagDisk: TagDisk = {
  mkdirSync,
  renameSync,
  rmSync,
  listFolder: (folder) => readdirSync(folder),
  getBirthTime: (path) =>
    supportsBirthTimes() ? readTimes(path).birth.toString(36) : unknownBirth,
};

export interface FoundTags {
  /** The labels of all tags. More than one means that a copy was restored. */
  readonly labels: readonly string[];
  /** The label of the tag that was created here, not copied. */
  readonly own: string | null;
}

export class Tag {
  readonly #file: string;
  readonly #disk: TagDisk;
  /** The tag to rename next; null if the folder must be listed first. */
  #own: { readonly path: string; readonly birth: string } | null = null;
  /** True if no other tag is beside the file. */
  #isOnlyTag = false;

  constructor(file: string, disk: TagDisk = tagDisk) {
    this.#file = file;
    this.#disk = disk;
  }

  #list(): { path: string; label: string; birth: string; isOwn: boolean }[] {
    const folder = dirname(this.#file);
    const prefix = `${basename(this.#file)}@`;
    return this.#listFolder(folder).flatMap((name) => {
      const [label, birth, ...extra] = name.startsWith(prefix)
        ? name.slice(prefix.length).split('@')
        : [];
      if (label === undefined || birth === undefined || extra.length > 0) return [];
      const path = join(folder, name);
      return [
        {
          path,
          label,
          birth,
          isOwn: birth === unknownBirth || birth === this.#disk.getBirthTime(path),
        },
      ];
    });
  }

  #listFolder(folder: string): string[] {
    try {
      return this.#disk.listFolder(folder);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  read(): FoundTags {
    this.#own = null;
    this.#isOnlyTag = false;
    const tags = this.#list();
    return {
      labels: tags.map(({ label }) => label),
      own: tags.find(({ isOwn }) => isOwn)?.label ?? null,
    };
  }

  /** True if there is a tag to rename. */
  get exists(): boolean {
    return this.#findOwn() !== null;
  }

  #findOwn(): { readonly path: string; readonly birth: string } | null {
    this.#own ??= this.#list().find(({ isOwn }) => isOwn) ?? null;
    return this.#own;
  }

  /**
   * Makes this the only tag. Durable once the folder is synced.
   * @throws if the write fails.
   */
  write(label: string): void {
    const current = this.#findOwn();
    this.#own = null;
    const written = (current && this.#rename(current, label)) ?? this.#create(label);
    // Other tags come from copies, and the new label already accounts for them.
    if (!this.#isOnlyTag) this.#clear(written.path);
    this.#isOnlyTag = true;
    this.#own = written;
  }

  #toPath(label: string, birth: string): string {
    return `${this.#file}@${label}@${birth}`;
  }

  /**
   * Returns null if the tag is gone, or is in a lower overlay layer, where folders cannot be
   * renamed. The caller has already read its label, and creates a new tag.
   */
  #rename(
    { path, birth }: { readonly path: string; readonly birth: string },
    label: string,
  ): { path: string; birth: string } | null {
    const next = this.#toPath(label, birth);
    if (next === path) return { path, birth };
    try {
      this.#disk.renameSync(path, next);
      return { path: next, birth };
    } catch (error) {
      if (!['ENOENT', 'EXDEV'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      this.#isOnlyTag = false;
      return null;
    }
  }

  #create(label: string): { path: string; birth: string } {
    const temporary = `${this.#file}@new`;
    this.#disk.rmSync(temporary, { recursive: true, force: true });
    this.#disk.mkdirSync(temporary, { mode: 0o700 });
    const birth = this.#disk.getBirthTime(temporary);
    const path = this.#toPath(label, birth);
    this.#disk.renameSync(temporary, path);
    return { path, birth };
  }

  remove(): void {
    this.#own = null;
    this.#isOnlyTag = false;
    this.#clear();
  }

  #clear(except?: string): void {
    for (const { path } of this.#list()) {
      if (path !== except) this.#disk.rmSync(path, { recursive: true, force: true });
    }
  }
}
