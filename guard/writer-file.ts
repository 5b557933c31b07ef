import { readFileSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { realDisk, type Disk } from '../chains/watermark-file.ts';
import type { WriterRecord } from '../core/safety/sole-writer.ts';
import { replaceDurably } from '../adapters/os/durable.ts';
import { logFailure } from '../adapters/os/failure-log.ts';

/**
 * This machine's record of the last guard that reported from it. It is on the same disk as the
 * watermark, so that a restored snapshot rolls both back together.
 */

const number = z.number().int().min(0);
const writerRecord = z.strictObject({
  place: z.string().max(200),
  writer: z.string().max(64),
  acked: number,
  sent: number,
});

export interface WriterStore {
  readonly last: WriterRecord | null;
  /**
   * The lock scope (`getLockScope`), or null if it is unknown. Then it never proves that a guard
   * has exited.
   */
  readonly place: string | null;
  /** The writer that an operator has stated, on this machine, to have exited. */
  readonly statedEnded: string | null;
  save(record: Omit<WriterRecord, 'place'>): void;
}

/**
 * This kernel boot and network namespace, within which only one guard can hold the lock. Two
 * containers on one machine, or two copies of a container, have different namespaces. Null on a
 * system without /proc.
 */
export const getLockScope = (): string | null => {
  try {
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/net')}`;
  } catch {
    return null;
  }
};

export class WriterFile implements WriterStore {
  readonly place: string | null;
  readonly statedEnded: string | null;
  readonly #file: string;
  readonly #disk: Disk;
  #last: WriterRecord | null = null;

  constructor(options: { stateDir: string; place: string | null; disk?: Disk }) {
    this.place = options.place;
    this.#file = join(options.stateDir, 'writer.json');
    this.#disk = options.disk ?? realDisk;
    this.#disk.mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
    this.statedEnded = this.#readStatedEnded(options.stateDir);
    try {
      this.#last = writerRecord.parse(JSON.parse(this.#disk.readFileSync(this.#file, 'utf8')));
    } catch (error) {
      // Without a readable record the guard proves nothing, and only waits longer.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
        logFailure(`Reading ${this.#file}`, error);
      }
    }
  }

  #readStatedEnded(stateDir: string): string | null {
    try {
      return this.#disk.readFileSync(join(stateDir, 'ended'), 'utf8').trim();
    } catch {
      // The file exists only after an operator has written it.
      return null;
    }
  }

  get last(): WriterRecord | null {
    return this.#last;
  }

  save(record: Omit<WriterRecord, 'place'>): void {
    this.#last = { ...record, place: this.place ?? '' };
    try {
      const text = JSON.stringify(this.#last);
      replaceDurably(
        { file: this.#file, temporary: `${this.#file}.tmp`, text, description: 'the writer' },
        this.#disk,
      );
    } catch (error) {
      // A full disk must not keep the guard from reporting it. The next guard then waits longer.
      logFailure(`Writing ${this.#file}`, error);
    }
  }
}
