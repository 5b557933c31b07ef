import { basename, dirname, join } from 'node:path';
import { isSpare } from './disk-reserve.ts';
import { writeWhole, type Content, type DurableDisk } from './disk.ts';
import { logUnlessMissing } from './failure-log.ts';

/**
 * Keeps the version of a file that was last replaced, as the temporary file of the next replacement.
 * Overwriting it allocates and frees nothing, so only its data must be synced. A folder may have
 * only one recycler for a file.
 */
export class Recycler {
  readonly #file: string;
  readonly #disk: DurableDisk;
  readonly #slots: readonly [string, string];
  /**
   * Never one that an earlier process or a failed replacement has left: after a power cut, that one
   * could have the file's name again.
   */
  #ready: string | null = null;

  constructor(file: string, disk: DurableDisk) {
    const prefix = join(dirname(file), `.spare-${basename(file)}`);
    this.#file = file;
    this.#disk = disk;
    this.#slots = [`${prefix}-a`, `${prefix}-b`];
  }

  /** @returns the path of a file with this content synced in it, or null if none was kept. */
  take(content: Content): string | null {
    const path = this.#ready;
    this.#ready = null;
    if (path === null) return null;
    const stats = this.#disk.lstatSync(path);
    if (!isSpare(stats)) return null;
    const bytes = Buffer.byteLength(content.text);
    const fd = this.#disk.openSync(path, 'r+');
    try {
      writeWhole(this.#disk, fd, content);
      if (bytes < stats.size) this.#disk.ftruncateSync(fd, bytes);
      this.#disk.fdatasyncSync(fd);
    } finally {
      this.#disk.closeSync(fd);
    }
    return path;
  }

  /**
   * Keeps the current version through `replace`, which must end by syncing the folder.
   * @param taken what `take` has returned for this replacement.
   */
  keepThrough(taken: string | null, replace: () => void): void {
    const kept = this.#link(taken);
    replace();
    this.#ready = kept;
  }

  #link(taken: string | null): string | null {
    const [first, second] = this.#slots;
    const slot = taken === first ? second : first;
    try {
      if (taken === null) this.clear();
      this.#disk.linkSync(this.#file, slot);
      return slot;
    } catch (error) {
      logUnlessMissing(`Keeping the space of ${this.#file}`, error);
      return null;
    }
  }

  clear(): void {
    this.#ready = null;
    for (const slot of this.#slots) this.#disk.rmSync(slot, { force: true });
  }
}
