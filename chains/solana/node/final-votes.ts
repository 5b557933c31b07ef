import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceDurably } from '../../../adapters/os/durable.ts';
import { logFailure, logUnlessMissing } from '../../../adapters/os/failure-log.ts';

const hash = (tower: Buffer): string => createHash('sha256').update(tower).digest('hex');

/**
 * The hash of the tower as it was when a guard saw the validator stop voting. A tower with this hash
 * has lost no vote in a power cut and is no older copy, so voting can resume without a wait.
 */
export class FinalVotes {
  readonly #file: string;
  #hash = '';

  constructor(stateDir: string) {
    this.#file = join(stateDir, 'final-votes');
    try {
      this.#hash = readFileSync(this.#file, 'utf8').trim();
    } catch (error) {
      logUnlessMissing('Reading the hash of the last tower', error);
    }
  }

  matches(tower: Buffer): boolean {
    return hash(tower) === this.#hash;
  }

  /** A failure only costs the next guard a wait. */
  record(tower: Buffer): void {
    this.#hash = hash(tower);
    try {
      this.#write(this.#hash);
    } catch (error) {
      logFailure('Recording the last tower', error);
    }
  }

  /** Call it before the next vote. @throws Error if the record may remain on disk. */
  clear(): void {
    this.#write('');
    this.#hash = '';
  }

  #write(text: string): void {
    const file = this.#file;
    const description = 'the hash of the last tower';
    replaceDurably({ file, temporary: `${file}.tmp`, text: `${text}\n`, description });
  }
}
