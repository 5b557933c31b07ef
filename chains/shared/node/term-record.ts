import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { logUnlessMissing } from '../../../adapters/os/failure-log.ts';
import { term } from '../../../core/safety/ids.ts';
import { replaceDurably, syncFolder } from '../../../adapters/os/durable.ts';

/**
 * For signers and daemons that keep their own signing history: which term that history belongs to, and whether
 * it is complete. Written to disk before the first duty.
 */

const termRecord = z.strictObject({
  /** The term in which this node was last activated, or was about to be. */
  term,
  /** True if the daemon's history holds every duty of the term. */
  exact: z.boolean(),
  /** Ethereum's signer: the keys of that term. */
  keys: z.array(z.string()).optional(),
});
export type TermRecord = z.infer<typeof termRecord>;

const fileName = 'own-term.json';

export class TermRecordFile {
  readonly #folder: string;

  constructor(stateDir: string) {
    this.#folder = stateDir;
    mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  }

  /** Returns null if the file is missing or unreadable. */
  load(): TermRecord | null {
    try {
      return termRecord.parse(JSON.parse(readFileSync(join(this.#folder, fileName), 'utf8')));
    } catch (error) {
      logUnlessMissing('Reading the term record', error);
      return null;
    }
  }

  /** Durable on return. @throws if the write fails, in which case nothing may be signed. */
  save(record: TermRecord): void {
    const text = `${JSON.stringify({ term: record.term, exact: record.exact, keys: record.keys })}\n`;
    replaceDurably({
      file: join(this.#folder, fileName),
      temporary: join(this.#folder, `.${fileName}.tmp`),
      text,
      description: 'the record of the term',
    });
  }

  /** Durable on return. */
  remove(): void {
    const file = join(this.#folder, fileName);
    if (!existsSync(file)) return;
    rmSync(file);
    syncFolder(this.#folder);
  }
}

/** For a disk that was restored from a snapshot, which lacks what was signed since. */
export const invalidateTermRecord = (stateDir: string): void => {
  new TermRecordFile(stateDir).remove();
  // Blanked, not deleted: without the file, the disk would look like a new one on which nothing was
  // signed.
  writeFileSync(join(stateDir, 'own-vote.json'), '\n', { mode: 0o600 });
};
