import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { logFailure, logUnlessMissing } from '../../../adapters/os/failure-log.ts';
import {
  addMs,
  durationMs,
  monotonicMs,
  type Clock,
  type MonotonicMs,
} from '../../../core/safety/time.ts';
import { replaceDurably } from '../../../adapters/os/durable.ts';
import type { Disk } from './watermark-file.ts';

/**
 * Persists the highest arbiter version (write count) seen in each lane, across restarts of the
 * signer. A lower version later means that the table was restored from a backup. A backup is
 * minutes old, so the file is written at most once a minute.
 */

const saveIntervalMs = durationMs(60_000);
const countsSchema = z.record(z.string().max(120), z.number().int().min(1));

const versionsPath = (stateDir: string): string => join(stateDir, 'arbiter.json');

/** Versions from one table mean nothing in another. Call this before the signer's first claim. */
export const clearArbiterVersions = (stateDir: string, disk: Pick<Disk, 'rmSync'>): void => {
  disk.rmSync(versionsPath(stateDir), { force: true });
};

export class ArbiterVersions {
  readonly #file: string;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #loaded: Map<string, number> | undefined;
  #nextSaveMs: MonotonicMs = monotonicMs(0);

  constructor(options: { readonly stateDir: string; readonly clock: Pick<Clock, 'monotonicMs'> }) {
    this.#file = versionsPath(options.stateDir);
    this.#clock = options.clock;
  }

  /**
   * Loaded on first use, so that `clearArbiterVersions` still takes effect after the driver is
   * built.
   */
  get #versions(): Map<string, number> {
    this.#loaded ??= this.#load();
    return this.#loaded;
  }

  #load(): Map<string, number> {
    try {
      return new Map(
        Object.entries(countsSchema.parse(JSON.parse(readFileSync(this.#file, 'utf8')))),
      );
    } catch (error) {
      // A missing or unreadable file blocks nothing: the arbiter still decides each duty.
      logUnlessMissing('Reading the arbiter versions', error);
      return new Map();
    }
  }

  /** Records `version` and returns true, unless it is lower than one seen before. */
  advance(lane: string, version: number): boolean {
    const previous = this.highestSeen(lane);
    if (version < previous) return false;
    if (version > previous) {
      this.#versions.set(lane, version);
      this.#save();
    }
    return true;
  }

  highestSeen(lane: string): number {
    return this.#versions.get(lane) ?? 0;
  }

  #save(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#nextSaveMs) return;
    this.#nextSaveMs = addMs(nowMs, saveIntervalMs);
    const text = JSON.stringify(Object.fromEntries(this.#versions));
    try {
      replaceDurably({
        file: this.#file,
        temporary: `${this.#file}.tmp`,
        text,
        description: 'what the arbiter has shown',
      });
    } catch (error) {
      // A failing disk also fails the watermark write, which stops the signer.
      logFailure('Saving the arbiter versions', error);
    }
  }
}
