import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { addMs, durationMs, steadyMs, type Clock, type SteadyMs } from '../core/safety/time.ts';
import { replaceDurably } from '../adapters/os/durable.ts';
import type { Disk } from './watermark-file.ts';

/**
 * How many writes the arbiter has shown, by lane, for the next life of this signer: one that shows
 * fewer came back from an earlier time. A table that is put back is minutes old, so this is written
 * once a minute at most.
 */

const everyMs = durationMs(60_000);
const counts = z.record(z.string().max(120), z.number().int().min(1));

const fileIn = (stateDir: string): string => join(stateDir, 'arbiter.json');

/** The counts of one table mean nothing in another. Call it before the signer's first claim. */
export const forgetArbiter = (stateDir: string, disk: Pick<Disk, 'rmSync'>): void => {
  disk.rmSync(fileIn(stateDir), { force: true });
};

export class ArbiterMemory {
  readonly #file: string;
  readonly #clock: Pick<Clock, 'steadyMs'>;
  #loaded: Map<string, number> | undefined;
  #nextMs: SteadyMs = steadyMs(0);

  constructor(of: { readonly stateDir: string; readonly clock: Pick<Clock, 'steadyMs'> }) {
    this.#file = fileIn(of.stateDir);
    this.#clock = of.clock;
  }

  /** Loaded at first use, so that `forgetArbiter` still takes effect after the driver is built. */
  get #seen(): Map<string, number> {
    this.#loaded ??= this.#load();
    return this.#loaded;
  }

  #load(): Map<string, number> {
    try {
      return new Map(Object.entries(counts.parse(JSON.parse(readFileSync(this.#file, 'utf8')))));
    } catch {
      // What is not known bars nothing; the arbiter itself still decides each duty.
      return new Map();
    }
  }

  /** Whether it shows no fewer writes than before; then it is remembered. */
  goesOn(lane: string, version: number): boolean {
    const before = this.seen(lane);
    if (version < before) return false;
    if (version > before) {
      this.#seen.set(lane, version);
      this.#save();
    }
    return true;
  }

  seen(lane: string): number {
    return this.#seen.get(lane) ?? 0;
  }

  #save(): void {
    const nowMs = this.#clock.steadyMs();
    if (nowMs < this.#nextMs) return;
    this.#nextMs = addMs(nowMs, everyMs);
    const text = JSON.stringify(Object.fromEntries(this.#seen));
    try {
      replaceDurably({
        file: this.#file,
        temporary: `${this.#file}.tmp`,
        text,
        what: 'what the arbiter has shown',
      });
    } catch {
      // A disk that takes nothing stops the signer by its own record.
    }
  }
}
