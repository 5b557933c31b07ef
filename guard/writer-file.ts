import { readFileSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { realDisk, type Disk } from '../chains/watermark-file.ts';
import type { WriterRecord } from '../core/safety/sole-writer.ts';
import { replaceDurably } from '../adapters/os/durable.ts';

/**
 * What this machine remembers of the guard that wrote here last: on the same disk as the watermark,
 * so that one is as old as the other.
 */

const number = z.number().int().min(0);
const remembered = z.strictObject({
  place: z.string().max(200),
  writer: z.string().max(64),
  acked: number,
  sent: number,
});

export interface Memory {
  readonly last: WriterRecord | null;
  /** Null when it cannot be told: then nothing is ever proven by it. */
  readonly place: string | null;
  /** The writer of which a person has stated on this machine that it has ended. */
  readonly stated: string | null;
  save(of: Omit<WriterRecord, 'place'>): void;
}

/**
 * This boot of the kernel and this network namespace, where the lock of a guard can be had once. Of
 * two containers on one machine, or of two that are copies of each other, each has its own
 * namespace.
 */
export const placeOf = (): string | null => {
  try {
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/net')}`;
  } catch {
    return null;
  }
};

export class WriterFile implements Memory {
  readonly place: string | null;
  readonly stated: string | null;
  readonly #file: string;
  readonly #disk: Disk;
  #last: WriterRecord | null = null;

  constructor(of: { stateDir: string; place: string | null; disk?: Disk }) {
    this.place = of.place;
    this.#file = join(of.stateDir, 'writer.json');
    this.#disk = of.disk ?? realDisk;
    this.#disk.mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
    this.stated = this.#statement(of.stateDir);
    try {
      this.#last = remembered.parse(JSON.parse(this.#disk.readFileSync(this.#file, 'utf8')));
    } catch {
      // Without a readable record the guard proves nothing, and only waits longer.
    }
  }

  #statement(stateDir: string): string | null {
    try {
      return this.#disk.readFileSync(join(stateDir, 'ended'), 'utf8').trim();
    } catch {
      return null;
    }
  }

  get last(): WriterRecord | null {
    return this.#last;
  }

  save(of: Omit<WriterRecord, 'place'>): void {
    this.#last = { ...of, place: this.place ?? '' };
    try {
      const text = JSON.stringify(this.#last);
      replaceDurably(
        { file: this.#file, temporary: `${this.#file}.tmp`, text, what: 'the writer' },
        this.#disk,
      );
    } catch {
      // A full disk must not keep the guard from reporting it. The next guard then waits longer.
    }
  }
}
