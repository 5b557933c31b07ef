import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { replaceDurably, syncFolder } from '../../../adapters/os/durable.ts';
import { logFailure, logUnlessMissing } from '../../../adapters/os/failure-log.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

const stored = z.object({ head: z.number().int().min(0) });
/** A client does not respond while it stops, for which systemd allows 90 s by default. */
const maxHeadAgeMs = 100_000;

interface LastStopOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** The chain makes no blocks faster than this. */
  readonly minBlockMs: number;
  /** Null if the client can get its key without the guard, which would outdate a stored record. */
  readonly stateDir: string | null;
}

/**
 * The highest head that the chain can have had when the client last lost its key. A wait that counts
 * from there is usually over by the time that the machine and the client have started again.
 */
export class LastStop {
  readonly #options: LastStopOptions;
  readonly #file: string | null;
  #seen: { readonly height: number; readonly atMs: MonotonicMs } | null = null;
  #head: number | null = null;

  constructor(options: LastStopOptions) {
    this.#options = options;
    this.#file = options.stateDir && join(options.stateDir, 'last-stop.json');
    try {
      if (this.#file) this.#head = stored.parse(JSON.parse(readFileSync(this.#file, 'utf8'))).head;
    } catch (error) {
      logUnlessMissing('Reading the head at the last stop', error);
    }
  }

  /** Null if no guard saw the stop, or knew the head at that time. */
  get head(): number | null {
    return this.#head;
  }

  /** The node is in sync at this height. One that has restarted or hangs shows an old one. */
  onHead(height: number): void {
    if (height <= (this.#seen?.height ?? -1)) return;
    this.#seen = { height, atMs: this.#options.clock.monotonicMs() };
  }

  /** Call it after a verified demotion. A failure only costs the next guard a wait. */
  record(): void {
    const { clock, minBlockMs } = this.#options;
    const file = this.#file;
    this.clear();
    if (this.#seen === null) return;
    const ageMs = elapsedMs(this.#seen.atMs, clock.monotonicMs());
    if (ageMs > maxHeadAgeMs) return;
    this.#head = this.#seen.height + Math.ceil(ageMs / minBlockMs);
    try {
      const text = JSON.stringify({ head: this.#head });
      if (file) replaceDurably({ file, temporary: `${file}.tmp`, text, description: file });
    } catch (error) {
      logFailure('Recording the head at the last stop', error);
    }
  }

  /** Call it before the client gets the key. @throws Error if the record may remain on disk. */
  clear(): void {
    this.#head = null;
    if (!this.#file || !existsSync(this.#file)) return;
    rmSync(this.#file);
    syncFolder(dirname(this.#file));
  }
}
