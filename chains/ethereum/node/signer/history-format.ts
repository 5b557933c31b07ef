import { createHash, type Hash } from 'node:crypto';
import * as z from 'zod';
import { tryParseJson } from '../../../../core/parse.ts';
import { mergeHistories, noHistory, type KeyHistory } from '../../protocol/eip3076.ts';

/**
 * The format of the signing history, which every release reads: a header, and then lines that each
 * raise one key. An unterminated last line comes from a write that never returned, so its signature
 * was never released.
 */

const count = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const root = z.string().regex(/^0x[0-9a-f]{64}$/);
const signingRoot = root.nullable();
const headerSchema = z.strictObject({ baton: z.literal('eip3076'), chain: root });
const lineSchema = z.strictObject({
  key: z.string().regex(/^0x[0-9a-f]{96}$/),
  block: z.strictObject({ slot: count, signingRoot }).nullable(),
  vote: z.strictObject({ source: count, target: count, signingRoot }).nullable(),
});
type Line = z.infer<typeof lineSchema>;

const countPattern = '(0|[1-9][0-9]{0,14})';
// V8 matches the repeated class faster than a counted one.
const rootPattern = `"signingRoot":(?:null|"(0x${'[0-9a-f]'.repeat(64)})")`;
const usualLine = new RegExp(
  `^\\{"key":"(\\w+)",` +
    `"block":\\{"slot":${countPattern},${rootPattern}\\},` +
    `"vote":\\{"source":${countPattern},"target":${countPattern},${rootPattern}\\}\\}$`,
);

/** Several times faster than the schema, for a line as the signer writes it. It takes any key. */
const parseUsualLine = (line: string): Line | undefined => {
  const match = usualLine.exec(line);
  if (match === null) return undefined;
  const [, key = '', slot, blockRoot = null, source, target, voteRoot = null] = match;
  return {
    key,
    block: { slot: Number(slot), signingRoot: blockRoot },
    vote: { source: Number(source), target: Number(target), signingRoot: voteRoot },
  };
};

export const formatLine = (key: string, { block, vote }: KeyHistory): string =>
  `${JSON.stringify({ key, block, vote })}\n`;

/** Older guards reject extra header fields, so a trailing space marks the file as having a tag. */
const formatHeader = (chain: string): string => `${JSON.stringify({ baton: 'eip3076', chain })} \n`;

/** A whole file, with one line for each key. */
export const formatCompacted = (
  chain: string,
  histories: ReadonlyMap<string, KeyHistory>,
): string =>
  formatHeader(chain) + [...histories].map(([key, history]) => formatLine(key, history)).join('');

export const toTagLabel = (hash: Hash): string => hash.copy().digest('hex').slice(0, 16);

export interface ParsedHistory {
  readonly histories: Map<string, KeyHistory>;
  readonly isTagged: boolean;
  /** A tag with one of these labels shows that the file lacks no signature. */
  readonly labels: ReadonlySet<string>;
}

/** The content is invalid, so reading it again would not help. */
export class DamagedHistoryError extends Error {}

/** Ten times a valid line. */
const maxLineBytes = 4_096;
/** A crash leaves the tag a line behind the file. Labels are too slow to compute for every line. */
const labelledBytes = 64 * 1024;
const linesBetweenCopies = 65_536;
const newline = 0x0a;

/** Parses a file piece by piece, in memory that depends only on the number of keys. */
export class HistoryParser {
  readonly #chain: string;
  readonly #hash = createHash('sha256');
  readonly #labels = new Set<string>();
  #histories = new Map<string, Omit<Line, 'key'>>();
  #isTagged = false;
  #lineNumber = 0;
  #unterminated = '';
  #bytesLeft: number;

  constructor(options: { readonly chain: string; readonly fileBytes: number }) {
    this.#chain = options.chain;
    this.#bytesLeft = options.fileBytes;
  }

  /** @throws DamagedHistoryError. */
  add(piece: Buffer): void {
    this.#addToHash(piece);
    // A valid file is ASCII.
    const lines = piece.toString('latin1').split('\n');
    lines[0] = this.#unterminated + lines[0];
    this.#unterminated = (lines.pop() ?? '').slice(0, maxLineBytes);
    for (const line of lines) {
      this.#lineNumber += 1;
      if (line.length >= maxLineBytes) throw this.#invalidLine();
      if (this.#lineNumber === 1) this.#addHeader(line);
      else this.#addLine(line);
    }
  }

  #addToHash(piece: Buffer): void {
    let start = 0;
    let end = piece.indexOf(newline, Math.max(0, this.#bytesLeft - labelledBytes));
    while (end >= 0) {
      this.#labels.add(toTagLabel(this.#hash.update(piece.subarray(start, end + 1))));
      start = end + 1;
      end = piece.indexOf(newline, start);
    }
    this.#hash.update(piece.subarray(start));
    this.#bytesLeft -= piece.length;
  }

  #invalidLine(): DamagedHistoryError {
    return new DamagedHistoryError(`line ${this.#lineNumber} is invalid`);
  }

  #addHeader(line: string): void {
    const header = tryParseJson(headerSchema, line);
    if (header === undefined) throw this.#invalidLine();
    if (header.chain !== this.#chain) {
      throw new DamagedHistoryError(`it is of chain ${header.chain}`);
    }
    this.#isTagged = line.endsWith(' ');
  }

  #addLine(line: string): void {
    const usual = parseUsualLine(line);
    const known = usual && this.#histories.get(usual.key);
    if (usual && known) {
      // In place, because a second lookup of so long a key would slow the parser down.
      const { block, vote } = mergeHistories(known, usual);
      known.block = block;
      known.vote = vote;
    } else {
      const parsed = tryParseJson(lineSchema, line);
      if (parsed === undefined) throw this.#invalidLine();
      const { key } = parsed;
      this.#histories.set(key, mergeHistories(this.#histories.get(key) ?? noHistory, parsed));
    }
    // In V8 a substring keeps its whole piece in memory, and a copy does not.
    if (this.#lineNumber % linesBetweenCopies === 0) {
      this.#histories = structuredClone(this.#histories);
    }
  }

  /** @throws DamagedHistoryError. */
  finish(): ParsedHistory {
    if (this.#lineNumber === 0) throw new DamagedHistoryError('it has no header');
    // An interrupted compaction may have changed the tag, and not yet the file.
    const compacted = formatCompacted(this.#chain, this.#histories);
    this.#labels.add(toTagLabel(createHash('sha256').update(compacted)));
    return { histories: this.#histories, isTagged: this.#isTagged, labels: this.#labels };
  }
}
