import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { covers, maxWatermark, watermark, type Watermark } from '../../../core/safety/watermark.ts';
import type { DurableDisk } from '../../../adapters/os/disk.ts';
import { durableDisk, replaceDurably, syncFolder } from '../../../adapters/os/durable.ts';
import { Recycler } from '../../../adapters/os/recycler.ts';
import { Tag, tagDisk, type TagDisk } from '../../../adapters/os/tag.ts';
import { highestTagged, parseTag, formatTag } from './watermark-tag.ts';

/**
 * The durable watermark. Line 1 holds only the watermark, so that the fence document can read it
 * from a shell. Line 2 holds what is needed to repeat the last signature. Line 3 marks the file as
 * having a tag beside it; older guards neither write nor read it.
 *
 * File and tag are both on disk before `save` returns. The higher of the two counts, because a file
 * restored from a copy is behind its tag.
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
  /** Null if the watermark came from elsewhere, so there is no signature to repeat. */
  readonly detail: z.infer<typeof detail>;
}

/** The file system calls, injected so that tests can check their order. */
export interface Disk extends DurableDisk, TagDisk {
  readonly readFileSync: (file: string, encoding: 'utf8') => string;
}

export const realDisk: Disk = {
  ...durableDisk,
  ...tagDisk,
  readFileSync: (file, encoding) => readFileSync(file, encoding),
};

const unreadableError = (file: string, cause: unknown): BatonError =>
  new BatonError('GuardRefused', `the watermark in ${file} cannot be read`, {
    cause,
    fix: 'Do not restore a copy: it would lack the last signatures, and this node would sign twice. Switch over to another node, then remove the file.',
  });

/** @throws BatonError GuardRefused. */
export const parseSignState = (text: string, file: string): SignState => {
  try {
    const [first = '', second = ''] = text.split('\n');
    return {
      watermark: watermark.parse(JSON.parse(first)),
      detail: detail.parse(JSON.parse(second)),
    };
  } catch (cause) {
    throw unreadableError(file, cause);
  }
};

/** Orders the fields as the fence document expects them. */
const withCanonicalKeyOrder = (position: Watermark): Watermark => {
  if (position.kind === 'consensus') {
    return {
      kind: position.kind,
      height: position.height,
      round: position.round,
      step: position.step,
    };
  }
  if (position.kind === 'slot') return { kind: position.kind, slot: position.slot };
  return {
    kind: position.kind,
    slot: position.slot,
    source: position.source,
    target: position.target,
  };
};

const taggedMarker = 'tagged';

/** The state on disk, and whether it is certainly the last one signed. */
interface StateOnDisk {
  readonly state: SignState;
  readonly isCurrent: boolean;
}

export class StateFile {
  readonly #file: string;
  readonly #disk: Disk;
  readonly #tag: Tag;
  readonly #recycler: Recycler;

  constructor(file: string, disk: Disk = realDisk) {
    this.#file = file;
    this.#disk = disk;
    this.#tag = new Tag(file, disk);
    this.#recycler = new Recycler(file, disk);
    disk.mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  }

  /**
   * The last duty. Null if there is no record, or if the record may be stale.
   * @throws BatonError GuardRefused if the record is unreadable, in which case nothing may be
   * signed.
   */
  load(): SignState | null {
    const onDisk = this.#inspect();
    return onDisk?.isCurrent === true ? onDisk.state : null;
  }

  /**
   * The state on disk, which may be older than the last duty. Safe only together with a starting
   * watermark.
   * @throws like `load`.
   */
  loadPossiblyStale(): SignState | null {
    return this.#inspect()?.state ?? null;
  }

  #inspect(): StateOnDisk | null {
    const text = this.#read();
    const { labels, own } = this.#tag.read();
    const state = text === null ? null : parseSignState(text, this.#file);
    try {
      const highestKnown = maxWatermark(state?.watermark ?? null, highestTagged(labels));
      if (highestKnown === null) return null;
      const isFromOlderGuard = labels.length === 0 && text?.split('\n')[2] !== taggedMarker;
      const isCurrent = state !== null && (own !== null || isFromOlderGuard);
      return {
        state:
          state !== null && agreesWithTags(state, labels)
            ? state
            : { watermark: highestKnown, detail: null },
        isCurrent,
      };
    } catch (cause) {
      throw unreadableError(this.#file, cause);
    }
  }

  #read(): string | null {
    try {
      return this.#disk.readFileSync(this.#file, 'utf8');
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw unreadableError(this.#file, cause);
    }
  }

  /** Durable on return. @throws if the write fails, in which case nothing may be signed. */
  save(state: SignState): void {
    const { watermark: position, detail } = state;
    const temporary = join(dirname(this.#file), `.${String(process.pid)}.tmp`);
    const text = `${JSON.stringify(withCanonicalKeyOrder(position))}\n${JSON.stringify(detail)}\n${taggedMarker}\n`;
    const tag = { writer: this.#tag, label: formatTag(position, detail?.content ?? null) };
    // Only the running guard saves signatures, and a vote waits for each.
    const recycler = detail === null ? undefined : this.#recycler;
    replaceDurably(
      { file: this.#file, temporary, text, description: 'the watermark', tag, recycler },
      this.#disk,
    );
  }

  /** Deletes the record durably, for when it would no longer be accurate. */
  remove(): void {
    this.#disk.rmSync(this.#file, { force: true });
    this.#tag.remove();
    this.#recycler.clear();
    syncFolder(dirname(this.#file), this.#disk);
  }
}

/**
 * True if no tag is newer than the file, and the stored signature is the one that the tag names.
 */
const agreesWithTags = (
  { watermark: position, detail }: SignState,
  labels: readonly string[],
): boolean =>
  labels.every((label) => {
    const parsed = parseTag(label);
    if (parsed === null) return true;
    if (!covers(position, parsed.watermark)) return false;
    return (
      !covers(parsed.watermark, position) || label === formatTag(position, detail?.content ?? null)
    );
  });
