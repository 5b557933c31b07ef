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
import { toHistory, mergeHistories, noHistory, raiseHistory, type KeyHistory } from '../eip3076.ts';
import type { EthereumWatermark } from '../watermark.ts';

/**
 * The on-disk history of each key: one line per message, appended and synced before the signature
 * is released. The file is rewritten when it is opened or raised. An unterminated last line comes
 * from a write that never returned, so its signature was never released.
 *
 * A tag beside the file holds the hash of everything written. A file that holds less was restored
 * from a copy. Each key then starts above the watermark over all keys, so keys that had not yet
 * voted lose this epoch's vote.
 */

/** The file system calls, injected so that tests can check their order. */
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
const headerSchema = z.strictObject({
  baton: z.literal('eip3076'),
  chain: z.string().regex(/^0x[0-9a-f]{64}$/),
});
const lineSchema = z.strictObject({
  key: z.string().regex(/^0x[0-9a-f]{96}$/),
  block: z.strictObject({ slot: count, signingRoot }).nullable(),
  vote: z.strictObject({ source: count, target: count, signingRoot }).nullable(),
});

const unreadableError = (file: string, cause: unknown): BatonError =>
  new BatonError('GuardRefused', `the record of what was signed, ${file}, cannot be read`, {
    cause,
    fix: 'Do not restore a copy of the file: a copy lacks the last signatures, so keys could sign twice. Switch over to another node, then remove the file.',
  });

/** @throws BatonError GuardRefused if any complete line is corrupt. */
export const parseHistories = (
  text: string,
  options: { file: string; chain: string },
): Map<string, KeyHistory> => {
  const histories = new Map<string, KeyHistory>();
  try {
    const completeLines = text
      .slice(0, text.lastIndexOf('\n') + 1)
      .split('\n')
      .slice(0, -1);
    const [first, ...rest] = completeLines;
    const { chain } = headerSchema.parse(JSON.parse(first ?? ''));
    if (chain !== options.chain) throw new Error(`it is of chain ${chain}`);
    for (const row of rest) {
      const { key, block, vote } = lineSchema.parse(JSON.parse(row));
      histories.set(key, mergeHistories(histories.get(key) ?? noHistory, { block, vote }));
    }
  } catch (cause) {
    throw unreadableError(options.file, cause);
  }
  return histories;
};

const formatLine = (key: string, { block, vote }: KeyHistory): string =>
  `${JSON.stringify({ key, block, vote })}\n`;

/** Older guards reject extra header fields, so a trailing space marks the file as having a tag. */
const formatHeader = (chain: string): string => `${JSON.stringify({ baton: 'eip3076', chain })} \n`;
const isTagged = (text: string): boolean => text.slice(0, text.indexOf('\n')).endsWith(' ');

const toTagLabel = (hash: Hash): string => hash.copy().digest('hex').slice(0, 16);

/** True if the tag's hash matches these lines, or a prefix of them. */
const hasPrefixWithHash = (text: string, label: string): boolean => {
  const hash = createHash('sha256');
  return (text.match(/[^\n]*\n/gy) ?? []).some((row) => toTagLabel(hash.update(row)) === label);
};

export class HistoryStore {
  readonly #file: string;
  readonly #chain: string;
  readonly #disk: StoreDisk;
  readonly #tag: Tag;
  /** The hash of the file's entire content. */
  #hash = createHash('sha256');
  #histories: Map<string, KeyHistory> = new Map();
  /** The append handle. Null while the store is closed, which it also is after a failed write. */
  #fd: number | null = null;

  /** @param options.chain the genesis validators root, as `0x` and 64 lower-case hex digits. */
  constructor(options: { file: string; chain: string; disk?: StoreDisk }) {
    this.#file = options.file;
    this.#chain = options.chain;
    this.#disk = options.disk ?? storeDisk;
    this.#tag = new Tag(options.file, this.#disk);
    this.#disk.mkdirSync(dirname(options.file), { recursive: true, mode: 0o700 });
  }

  /** Returns null if there is no file. @throws BatonError GuardRefused. */
  load(): ReadonlyMap<string, KeyHistory> | null {
    const text = this.#read();
    return text === null ? null : parseHistories(text, { file: this.#file, chain: this.#chain });
  }

  #read(): string | null {
    try {
      return this.#disk.readFileSync(this.#file, 'utf8');
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw unreadableError(this.#file, cause);
    }
  }

  /** True if nothing was signed after this text was written. */
  #isCurrent(text: string): boolean {
    const { labels, own } = this.#tag.read();
    return labels.length === 0 ? !isTagged(text) : own !== null && hasPrefixWithHash(text, own);
  }

  /**
   * Opens the store for these keys, and durably raises each to at least `floor`.
   * @param options.unknown the watermark for a key whose history is missing or may be stale.
   * @throws if the disk cannot be read or written, in which case nothing may be signed.
   */
  open(options: {
    keys: readonly string[];
    floor: EthereumWatermark;
    unknown: EthereumWatermark;
  }): void {
    this.close();
    const text = this.#read();
    const histories =
      text === null
        ? new Map<string, KeyHistory>()
        : parseHistories(text, { file: this.#file, chain: this.#chain });
    const isCurrent = text !== null && this.#isCurrent(text);
    for (const key of options.keys) {
      const history = histories.get(key) ?? noHistory;
      const isKnown = isCurrent && histories.has(key);
      histories.set(
        key,
        raiseHistory(
          isKnown ? history : mergeHistories(history, toHistory(options.unknown)),
          options.floor,
        ),
      );
    }
    this.#replace(histories);
    this.#histories = histories;
    this.#fd = this.#disk.openSync(this.#file, 'a', 0o600);
  }

  #replace(histories: ReadonlyMap<string, KeyHistory>): void {
    const temporary = `${this.#file}.tmp`;
    const text = [
      formatHeader(this.#chain),
      ...[...histories].map(([key, history]) => formatLine(key, history)),
    ].join('');
    this.#hash = createHash('sha256').update(text);
    const fd = this.#disk.openSync(temporary, 'w', 0o600);
    try {
      this.#write(fd, text);
    } finally {
      this.#disk.closeSync(fd);
    }
    // A power cut before the rename leaves a file that does not match its tag, which costs some
    // keys a vote.
    this.#disk.renameSync(temporary, this.#file);
    syncFolder(dirname(this.#file), this.#disk);
  }

  #write(fd: number, text: string): void {
    if (this.#disk.writeSync(fd, text) !== Buffer.byteLength(text)) {
      throw new Error('only a part of the signing history was written to disk');
    }
    // Rename the tag before the sync, which on a journaling file system also persists the new name.
    this.#tag.write(toTagLabel(this.#hash));
    this.#disk.fsyncSync(fd);
  }

  /** Undefined for a key that was not opened. */
  get(key: string): KeyHistory | undefined {
    return this.#fd === null ? undefined : this.#histories.get(key);
  }

  /**
   * Saves a key's new history. Durable on return.
   * @throws if the write fails. The state on disk is then unknown, so the store closes and nothing
   * more is signed.
   */
  advance(key: string, history: KeyHistory): void {
    const fd = this.#fd;
    if (fd === null) throw new Error('the record of what was signed is closed');
    try {
      const line = formatLine(key, history);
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
