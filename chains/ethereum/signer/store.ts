import { createHash, type Hash } from 'node:crypto';
import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { syncFolder } from '../../../adapters/os/durable.ts';
import { Tag, tagDisk, type TagDisk } from '../../../adapters/os/tag.ts';
import { historyOf, merge, noHistory, raise, type KeyHistory } from '../eip3076.ts';
import type { EthereumMark } from '../mark.ts';

/**
 * What each key has signed, on the disk: a line for each message, appended and synced before the
 * signature leaves. Rewritten as a whole when it is opened or raised. A last line without its end
 * is of a write that never returned: its signature never left.
 *
 * A tag beside it names the hash of all that was written. A record that does not hold as much was
 * put back from a copy: each key then begins above the one mark over all of them, which costs those
 * that had not voted yet their vote of this epoch.
 */

/** The calls to the disk, so that their order can be tested. */
export interface StoreDisk extends TagDisk {
  readonly openSync: typeof openSync;
  readonly writeSync: (fd: number, text: string) => number;
  readonly fsyncSync: typeof fsyncSync;
  readonly closeSync: typeof closeSync;
  readonly renameSync: typeof renameSync;
  readonly mkdirSync: typeof mkdirSync;
  readonly readFileSync: (file: string, encoding: 'utf8') => string;
}

export const storeDisk: StoreDisk = {
  ...tagDisk,
  openSync,
  writeSync: (fd, text) => writeSync(fd, text),
  fsyncSync,
  closeSync,
  renameSync,
  mkdirSync,
  readFileSync: (file, encoding) => readFileSync(file, encoding),
};

const count = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const signingRoot = z
  .string()
  .regex(/^0x[0-9a-f]{64}$/)
  .nullable();
const head = z.strictObject({
  baton: z.literal('eip3076'),
  chain: z.string().regex(/^0x[0-9a-f]{64}$/),
});
const line = z.strictObject({
  key: z.string().regex(/^0x[0-9a-f]{96}$/),
  block: z.strictObject({ slot: count, signingRoot }).nullable(),
  vote: z.strictObject({ source: count, target: count, signingRoot }).nullable(),
});

const broken = (file: string, cause: unknown): BatonError =>
  new BatonError('GuardRefused', `the record of what was signed, ${file}, cannot be read`, {
    cause,
    fix: 'Do not put a copy there: it lacks the last signatures, and keys would sign twice. Switch over to another node, then remove the file.',
  });

/**
 * What the text of a store says.
 * @throws BatonError GuardRefused when any whole line of it is not as it was written.
 */
export const historiesOf = (
  text: string,
  of: { file: string; chain: string },
): Map<string, KeyHistory> => {
  const found = new Map<string, KeyHistory>();
  try {
    const whole = text
      .slice(0, text.lastIndexOf('\n') + 1)
      .split('\n')
      .slice(0, -1);
    const [first, ...rest] = whole;
    const { chain } = head.parse(JSON.parse(first ?? ''));
    if (chain !== of.chain) throw new Error(`it is of chain ${chain}`);
    for (const one of rest) {
      const { key, block, vote } = line.parse(JSON.parse(one));
      found.set(key, merge(found.get(key) ?? noHistory, { block, vote }));
    }
  } catch (cause) {
    throw broken(of.file, cause);
  }
  return found;
};

const lineOf = (key: string, { block, vote }: KeyHistory): string =>
  `${JSON.stringify({ key, block, vote })}\n`;

/**
 * An earlier guard reads no further field there, so the space before the end of the line says that
 * a tag stands beside the file.
 */
const headOf = (chain: string): string => `${JSON.stringify({ baton: 'eip3076', chain })} \n`;
const isTagged = (text: string): boolean => text.slice(0, text.indexOf('\n')).endsWith(' ');

const wordOf = (hash: Hash): string => hash.copy().digest('hex').slice(0, 16);

/** True when these lines, or the first of them, are all that the tag knows of. */
const holds = (text: string, word: string): boolean => {
  const hash = createHash('sha256');
  return (text.match(/[^\n]*\n/gy) ?? []).some((one) => wordOf(hash.update(one)) === word);
};

export class HistoryStore {
  readonly #file: string;
  readonly #chain: string;
  readonly #disk: StoreDisk;
  readonly #tag: Tag;
  /** Of all that the file holds. */
  #hash = createHash('sha256');
  #histories: Map<string, KeyHistory> = new Map();
  /** Where lines are appended; null while it is not open, and for good once the disk has failed. */
  #fd: number | null = null;

  /** @param of.chain genesis validators root, `0x` and 64 hex in lower case. */
  constructor(of: { file: string; chain: string; disk?: StoreDisk }) {
    this.#file = of.file;
    this.#chain = of.chain;
    this.#disk = of.disk ?? storeDisk;
    this.#tag = new Tag(of.file, this.#disk);
    this.#disk.mkdirSync(dirname(of.file), { recursive: true, mode: 0o700 });
  }

  /** Null when there is no file. @throws BatonError GuardRefused. */
  load(): ReadonlyMap<string, KeyHistory> | null {
    const text = this.#read();
    return text === null ? null : historiesOf(text, { file: this.#file, chain: this.#chain });
  }

  #read(): string | null {
    try {
      return this.#disk.readFileSync(this.#file, 'utf8');
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw broken(this.#file, cause);
    }
  }

  /** True when nothing was signed since this was written. */
  #isLast(text: string): boolean {
    const { words, own } = this.#tag.read();
    return words.length === 0 ? !isTagged(text) : own !== null && holds(text, own);
  }

  /**
   * Opens for these keys, each at least at the floor, durable when it returns.
   * @param of.unknown the floor for a key of which the file has no record, or one that may not be
   * the last.
   * @throws when the disk cannot be read or written: then nothing may be signed.
   */
  open(of: { keys: readonly string[]; floor: EthereumMark; unknown: EthereumMark }): void {
    this.close();
    const text = this.#read();
    const kept =
      text === null
        ? new Map<string, KeyHistory>()
        : historiesOf(text, { file: this.#file, chain: this.#chain });
    const isLast = text !== null && this.#isLast(text);
    for (const key of of.keys) {
      const known = kept.get(key) ?? noHistory;
      const isKnown = isLast && kept.has(key);
      kept.set(key, raise(isKnown ? known : merge(known, historyOf(of.unknown)), of.floor));
    }
    this.#replace(kept);
    this.#histories = kept;
    this.#fd = this.#disk.openSync(this.#file, 'a', 0o600);
  }

  #replace(histories: ReadonlyMap<string, KeyHistory>): void {
    const temporary = `${this.#file}.tmp`;
    const text = [
      headOf(this.#chain),
      ...[...histories].map(([key, history]) => lineOf(key, history)),
    ].join('');
    this.#hash = createHash('sha256').update(text);
    const fd = this.#disk.openSync(temporary, 'w', 0o600);
    try {
      this.#write(fd, text);
    } finally {
      this.#disk.closeSync(fd);
    }
    // A power cut before this leaves a record that its tag does not know, which costs some keys a
    // vote.
    this.#disk.renameSync(temporary, this.#file);
    syncFolder(dirname(this.#file), this.#disk);
  }

  #write(fd: number, text: string): void {
    if (this.#disk.writeSync(fd, text) !== Buffer.byteLength(text)) {
      throw new Error('the disk took only a part of what was signed');
    }
    // Before the sync, which on a file system with a journal takes the new name along.
    this.#tag.write(wordOf(this.#hash));
    this.#disk.fsyncSync(fd);
  }

  /** Undefined for a key that was not opened. */
  get(key: string): KeyHistory | undefined {
    return this.#fd === null ? undefined : this.#histories.get(key);
  }

  /**
   * The new history of a key, on the disk when it returns.
   * @throws when the disk did not take it. What it holds is then not known: the store is closed,
   * and nothing more is signed.
   */
  advance(key: string, history: KeyHistory): void {
    const fd = this.#fd;
    if (fd === null) throw new Error('the record of what was signed is closed');
    try {
      const line = lineOf(key, history);
      this.#hash.update(line);
      this.#write(fd, line);
      this.#histories.set(key, history);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    const fd = this.#fd;
    this.#fd = null;
    if (fd !== null) this.#disk.closeSync(fd);
  }
}
