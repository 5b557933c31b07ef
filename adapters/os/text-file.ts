import { closeSync, openSync, readSync } from 'node:fs';
import { BatonError, type ErrorCode } from '../../core/errors.ts';

/**
 * The one reader of text that people bring: UTF-8 or UTF-16, with or without a byte-order mark,
 * with any line end. It also reads pipes, such as `<(pass show key)`.
 */

export interface FileKind {
  /** The option or argument that names the file. */
  readonly field: string;
  readonly maxBytes: number;
  readonly fix: string;
  /** InputInvalid when not given. */
  readonly code?: ErrorCode;
  readonly tooLarge?: ErrorCode;
}

const chunkBytes = 65_536;

/** Text holds no zero byte, so zeros are the upper halves of UTF-16. */
export const encodingOf = (bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' => {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be';
  const start = bytes.subarray(0, 1_024);
  const zerosAt = (side: number): number =>
    start.filter((byte, index) => byte === 0 && index % 2 === side).length;
  if (zerosAt(0) === zerosAt(1)) return 'utf-8';
  return zerosAt(1) > zerosAt(0) ? 'utf-16le' : 'utf-16be';
};

/**
 * The text without its mark and with `\n` for every line end. What is no Unicode is read as
 * Windows' "ANSI".
 */
export const decodeText = (bytes: Uint8Array): string => {
  let text: string;
  try {
    text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    text = new TextDecoder('windows-1252').decode(bytes);
  }
  return text.replace(/^\uFEFF+/, '').replaceAll(/\r{1,2}\n|\r/g, '\n');
};

const causes: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a folder',
  EACCES: 'you may not read it',
};

/** Each chunk is overwritten by the next, and the last is wiped: it may hold a key. */
function* chunksOf(file: string, kind: FileKind): Generator<Buffer> {
  const { field, fix, maxBytes, code = 'InputInvalid', tooLarge = code } = kind;
  const chunk = Buffer.alloc(chunkBytes);
  let handle: number | undefined;
  try {
    handle = openSync(file, 'r');
    for (let total = 0; total <= maxBytes;) {
      const length = readSync(handle, chunk);
      if (length === 0) return;
      total += length;
      yield chunk.subarray(0, length);
    }
  } catch (cause) {
    const why = causes[String((cause as NodeJS.ErrnoException).code)] ?? (cause as Error).message;
    throw new BatonError(code, `cannot read ${file}: ${why}`, { cause, field, fix });
  } finally {
    chunk.fill(0);
    if (handle !== undefined) closeSync(handle);
  }
  throw new BatonError(tooLarge, `${file} has more than ${maxBytes} bytes, the limit of ${field}`, {
    field,
    fix,
  });
}

/** @throws BatonError when the file cannot be read or is too large. */
export const readBytes = (file: string, kind: FileKind): Buffer => {
  const chunks = Array.from(chunksOf(file, kind), (chunk) => Buffer.from(chunk));
  const bytes = Buffer.concat(chunks);
  for (const chunk of chunks) chunk.fill(0);
  return bytes;
};

/** @throws BatonError when the file cannot be read or is too large. */
export const readTextFile = (file: string, kind: FileKind): string =>
  decodeText(readBytes(file, kind));

/** The text piece by piece, for files that are too large to hold. Line ends stay as they are. */
export function* streamTextFile(file: string, kind: FileKind): Generator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for (const chunk of chunksOf(file, kind)) {
    decoder ??= new TextDecoder(encodingOf(chunk));
    yield decoder.decode(chunk, { stream: true });
  }
}
