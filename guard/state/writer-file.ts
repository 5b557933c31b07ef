import { readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { realDisk, type Disk } from '../../chains/shared/signer/watermark-file.ts';
import {
  findWriterRecord,
  withClosed,
  withTakeover,
  type Boot,
  type Location,
  type WriterProgress,
  type WriterRecord,
  type WriterRecords,
} from '../../core/safety/writer-record.ts';
import { fillReserve } from '../../adapters/os/disk-reserve.ts';
import {
  replaceDurably,
  replaceInBackground,
  syncInBackground,
  type BackgroundSync,
  type Replacement,
} from '../../adapters/os/durable.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';

/**
 * This machine's records of the guards that reported from it. They are on the same disk as the
 * watermark, so that a restored snapshot rolls all back together. There are two files, because
 * earlier guards parse `writer.json` strictly.
 */

const number = z.number().int().min(0);
const writerRecord = z.strictObject({
  place: z.string().max(200),
  writer: z.string().max(64),
  acked: number,
  sent: number,
});

const takeoverRecords = z.array(
  z.object({
    ...writerRecord.shape,
    boot: z.object({ machine: z.string(), id: z.string() }).nullable(),
    closed: z.boolean(),
  }),
);

export interface WriterStore extends Location {
  /** The writer that an operator has stated, on this machine, to have exited. */
  readonly statedEnded: string | null;
  find(writer: string | undefined): WriterRecord | null;
  /** For a guard that has not taken over yet. It keeps the record of the `replaced` writer. */
  saveTakeover(progress: WriterProgress, replaced: string | undefined): void;
  /** Resolves once the record is durable, or could not be written. Calls must not overlap. */
  save(progress: WriterProgress): Promise<void>;
  saveClosed(writer: string): void;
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
  readonly boot: Boot | null;
  readonly statedEnded: string | null;
  readonly #stateDir: string;
  readonly #disk: Disk;
  readonly #sync: BackgroundSync | undefined;
  #records: WriterRecords;

  constructor(options: {
    stateDir: string;
    place: string | null;
    boot?: Boot | null;
    disk?: Disk;
    /** For `disk`. Without it, every write to that disk blocks. */
    sync?: BackgroundSync | undefined;
  }) {
    this.place = options.place;
    this.boot = options.boot ?? null;
    this.#stateDir = options.stateDir;
    this.#disk = options.disk ?? realDisk;
    this.#sync = options.disk ? options.sync : syncInBackground;
    this.#disk.mkdirSync(options.stateDir, { recursive: true, mode: 0o700 });
    // A record that falls behind the reports would make this disk look like an old copy.
    fillReserve(options.stateDir, this.#disk);
    this.statedEnded = this.#readStatedEnded();
    this.#records = {
      last: this.#read('writer.json', writerRecord),
      takeovers: this.#read('takeovers.json', takeoverRecords) ?? [],
    };
  }

  #read<T>(name: string, schema: z.ZodType<T>): T | null {
    const file = join(this.#stateDir, name);
    try {
      return schema.parse(JSON.parse(this.#disk.readFileSync(file, 'utf8')));
    } catch (error) {
      // Without a readable record the guard proves nothing, and only waits longer.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') logFailure(`Reading ${file}`, error);
      return null;
    }
  }

  #toReplacement(name: string, value: unknown): Replacement {
    const file = join(this.#stateDir, name);
    const text = JSON.stringify(value);
    return { file, temporary: `${file}.tmp`, text, description: 'the writer' };
  }

  #write(name: string, value: unknown): void {
    const replacement = this.#toReplacement(name, value);
    try {
      replaceDurably(replacement, this.#disk);
    } catch (error) {
      // A broken disk must not keep the guard from reporting. The next guard then waits longer.
      logFailure(`Writing ${replacement.file}`, error);
    }
  }

  #readStatedEnded(): string | null {
    try {
      return this.#disk.readFileSync(join(this.#stateDir, 'ended'), 'utf8').trim();
    } catch {
      // The file exists only after an operator has written it.
      return null;
    }
  }

  get last(): WriterRecord | null {
    return this.#records.last;
  }

  find(writer: string | undefined): WriterRecord | null {
    return findWriterRecord(this.#records, writer);
  }

  saveTakeover({ writer, acked, sent }: WriterProgress, replaced?: string): void {
    // infra/scripts/fence.sh expects the first three fields in this order.
    const record = { writer, acked, sent, place: this.place ?? '', boot: this.boot, closed: false };
    this.#records = withTakeover(this.#records, record, replaced);
    this.#write('takeovers.json', this.#records.takeovers);
  }

  async save(progress: WriterProgress): Promise<void> {
    const last = { ...progress, place: this.place ?? '' };
    await this.#writeLast(last);
    // Not earlier: a guard that is taking over needs the previous writer's record until it goes on.
    this.#records = { ...this.#records, last };
  }

  async #writeLast(last: WriterRecord): Promise<void> {
    if (this.#sync) {
      try {
        const replacement = this.#toReplacement('writer.json', last);
        return await replaceInBackground(replacement, this.#disk, this.#sync);
      } catch {
        // The blocking write can use the reserve of a full disk, and logs its own failure.
      }
    }
    this.#write('writer.json', last);
  }

  saveClosed(writer: string): void {
    this.#records = withClosed(this.#records, writer);
    this.#write('takeovers.json', this.#records.takeovers);
  }
}
