import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { BatonError } from '../core/errors.ts';
import { covers, maxWatermark, watermark, type Watermark } from '../core/safety/watermark.ts';
import {
  durableDisk,
  replaceDurably,
  syncFolder,
  type DurableDisk,
} from '../adapters/os/durable.ts';
import { Tag, tagDisk, type TagDisk } from '../adapters/os/tag.ts';
import { highestOf, readTag, tagOf } from './mark-tag.ts';

/**
 * The durable watermark. Line 1 is the watermark alone, so that the fence document can read it with
 * a shell; line 2 is what is needed to give the same signature again; line 3 says that a tag stands
 * beside the file, which earlier guards neither write nor read. File and tag are on the disk before
 * `save` returns. The higher of both counts: a file that was put back from a copy is behind its
 * tag.
 */

const detail = z
  .strictObject({
    content: z.string().regex(/^[a-f0-9]{64}$/),
    signature: z.base64(),
    /** 64 and 32 bits, as in the privval protocol. */
    seconds: z
      .string()
      .regex(/^-?\d{1,19}$/, { abort: true })
      .refine((text) => BigInt.asIntN(64, BigInt(text)) === BigInt(text)),
    nanos: z.int32(),
  })
  .nullable();

export interface SignState {
  readonly watermark: Watermark;
  /** Null when the watermark came from elsewhere: nothing to repeat. */
  readonly detail: z.infer<typeof detail>;
}

/** The calls to the disk, so that their order can be tested. */
export interface Disk extends DurableDisk, TagDisk {
  readonly readFileSync: (file: string, encoding: 'utf8') => string;
  readonly rmSync: typeof rmSync;
  readonly mkdirSync: typeof mkdirSync;
}

export const realDisk: Disk = {
  ...durableDisk,
  ...tagDisk,
  readFileSync: (file, encoding) => readFileSync(file, encoding),
  rmSync,
  mkdirSync,
};

const broken = (file: string, cause: unknown): BatonError =>
  new BatonError('GuardRefused', `the watermark in ${file} cannot be read`, {
    cause,
    fix: 'Do not put a copy there: it lacks the last signatures, and this node would sign twice. Switch over to another node, then remove the file.',
  });

/** What the text of a state file says. @throws BatonError GuardRefused. */
export const stateOf = (text: string, file: string): SignState => {
  try {
    const [first = '', second = ''] = text.split('\n');
    return {
      watermark: watermark.parse(JSON.parse(first)),
      detail: detail.parse(JSON.parse(second)),
    };
  } catch (cause) {
    throw broken(file, cause);
  }
};

/** With its parts in the order that the fence document looks for. */
const inOrder = (mark: Watermark): Watermark => {
  if (mark.kind === 'consensus') {
    return { kind: mark.kind, height: mark.height, round: mark.round, step: mark.step };
  }
  if (mark.kind === 'slot') return { kind: mark.kind, slot: mark.slot };
  return { kind: mark.kind, slot: mark.slot, source: mark.source, target: mark.target };
};

const tagged = 'tagged';

/** What the disk tells, and whether that is what was signed last. */
interface StateOnDisk {
  readonly state: SignState;
  readonly isLast: boolean;
}

export class StateFile {
  readonly #file: string;
  readonly #disk: Disk;
  readonly #tag: Tag;

  constructor(file: string, disk: Disk = realDisk) {
    this.#file = file;
    this.#disk = disk;
    this.#tag = new Tag(file, disk);
    disk.mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  }

  /**
   * The last duty; null when there is no record, or when what is there may be older than the last
   * one.
   * @throws BatonError GuardRefused when there is one that cannot be read: then nothing may be
   * signed.
   */
  load(): SignState | null {
    const found = this.#find();
    return found?.isLast === true ? found.state : null;
  }

  /**
   * What the disk holds, which may be older than the last duty. Safe only together with a floor.
   * @throws as `load`.
   */
  known(): SignState | null {
    return this.#find()?.state ?? null;
  }

  #find(): StateOnDisk | null {
    const text = this.#read();
    const { words, own } = this.#tag.read();
    const state = text === null ? null : stateOf(text, this.#file);
    try {
      const mark = maxWatermark(state?.watermark ?? null, highestOf(words));
      if (mark === null) return null;
      const isOfEarlierGuard = words.length === 0 && text?.split('\n')[2] !== tagged;
      const isLast = state !== null && (own !== null || isOfEarlierGuard);
      return {
        state: state !== null && isWhole(state, words) ? state : { watermark: mark, detail: null },
        isLast,
      };
    } catch (cause) {
      throw broken(this.#file, cause);
    }
  }

  #read(): string | null {
    try {
      return this.#disk.readFileSync(this.#file, 'utf8');
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw broken(this.#file, cause);
    }
  }

  /** Durable when it returns. @throws when the disk did not take it: then nothing may be signed. */
  save(state: SignState): void {
    const { watermark: mark, detail } = state;
    const temporary = join(dirname(this.#file), `.${String(process.pid)}.tmp`);
    const text = `${JSON.stringify(inOrder(mark))}\n${JSON.stringify(detail)}\n${tagged}\n`;
    const tag = { of: this.#tag, word: tagOf(mark, detail?.content ?? null) };
    replaceDurably({ file: this.#file, temporary, text, what: 'the watermark', tag }, this.#disk);
  }

  /** Takes the record away for good: what it says would no longer be true. */
  remove(): void {
    this.#disk.rmSync(this.#file, { force: true });
    this.#tag.remove();
    syncFolder(dirname(this.#file), this.#disk);
  }
}

/**
 * True when no tag is newer than the file, and its stored signature is the one that the tag names.
 */
const isWhole = ({ watermark: mark, detail }: SignState, words: readonly string[]): boolean =>
  words.every((word) => {
    const told = readTag(word);
    if (told === null) return true;
    if (!covers(mark, told.watermark)) return false;
    return !covers(told.watermark, mark) || word === tagOf(mark, detail?.content ?? null);
  });
