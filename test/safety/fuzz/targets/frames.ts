import { FrameReader, maxFrameBytes } from '../../../../chains/cometbft/node/privval/frames.ts';
import { readRequest } from '../../../../chains/cometbft/node/privval/read.ts';
import { toFrame, decodeIndependently, requestBytes } from '../privval.ts';
import { mutateBytes } from '../mutate.ts';
import { ensure, ensureEqual, target } from '../target.ts';

/**
 * Fuzzes bytes from the node's privval socket: framing across arbitrary chunks, and the request in
 * each frame.
 */

interface Input {
  readonly stream: Buffer;
  /** The offsets at which the stream is split into chunks. */
  readonly cuts: readonly number[];
}

/**
 * The frames in a stream, or null if a length exceeds the limit. Written from the protobuf
 * specification.
 */
const splitFrames = (stream: Buffer): Buffer[] | null => {
  const frames: Buffer[] = [];
  for (let at = 0; ;) {
    let length = 0n;
    let shift = 0n;
    let from = at;
    for (;;) {
      const byte = stream[from];
      if (byte === undefined) return frames;
      from += 1;
      length |= BigInt(byte & 0x7f) << shift;
      shift += 7n;
      if (length > BigInt(maxFrameBytes)) return null;
      if (byte < 0x80) break;
      if (shift >= 28n) return null;
    }
    const to = from + Number(length);
    if (to > stream.length) return frames;
    frames.push(stream.subarray(from, to));
    at = to;
  }
};

/** The errors that read.ts and the wire library document. Each closes the connection. */
export const isFrameRefusal = (error: unknown): boolean =>
  error instanceof Error &&
  error.message.length < 300 &&
  (error.constructor === Error ||
    (error instanceof RangeError && error.message === 'premature EOF'));

export const frames = target<Input>({
  name: 'privval-frames',
  about:
    'chains/cometbft/node/privval/frames.ts FrameReader, chains/cometbft/node/privval/read.ts readRequest',
  refuses: isFrameRefusal,
  make: (random, valid) => {
    const bytes = Buffer.concat(
      Array.from({ length: random.between(1, 4) }, () => toFrame(requestBytes(random, valid))),
    );
    const stream =
      valid || random.once(3)
        ? bytes
        : random.once(6)
          ? random.bytes(random.below(300))
          : mutateBytes(random, bytes);
    const pieces = random.once(20) ? stream.length : random.below(6);
    return {
      stream,
      cuts: Array.from({ length: pieces }, () => random.below(stream.length + 1)).sort(
        (a, b) => a - b,
      ),
    };
  },
  run: ({ stream, cuts }) => {
    const expected = splitFrames(stream);
    const reader = new FrameReader();
    const found: Buffer[] = [];
    let refused: unknown = null;
    try {
      for (const [index, cut] of [...cuts, stream.length].entries()) {
        for (const frame of reader.push(stream.subarray(cuts[index - 1] ?? 0, cut))) {
          found.push(Buffer.from(frame));
        }
      }
    } catch (error) {
      refused = error;
    }
    ensure(
      (refused === null) === (expected !== null),
      `the reader ${refused === null ? 'took' : 'refused'} a stream that it should not`,
    );
    if (refused !== null || expected === null) throw refused;
    ensureEqual(
      found.map((frame) => frame.toString('hex')),
      expected.map((frame) => frame.toString('hex')),
      'the frames',
    );
    for (const frame of found) {
      const again = decodeIndependently(frame);
      const request = ((): ReturnType<typeof readRequest> | Error => {
        try {
          return readRequest(frame);
        } catch (error) {
          if (again !== null) throw error;
          return error as Error;
        }
      })();
      if (request instanceof Error) throw request;
      ensure(again !== null, 'a request was read where a second decoder finds none');
      ensureEqual(JSON.stringify(request, plain), JSON.stringify(again, plain), 'the request');
    }
    return 'accepted';
  },
});

const plain = (_: string, value: unknown): unknown => {
  if (typeof value === 'bigint') return `${value}n`;
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  return value !== null &&
    typeof value === 'object' &&
    'type' in value &&
    value.type === 'Buffer' &&
    'data' in value
    ? Buffer.from(value.data as number[]).toString('hex')
    : value;
};
