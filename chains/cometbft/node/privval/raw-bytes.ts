import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { bytesField, readFields } from '../../protocol/protobuf.ts';

/**
 * Celestia's SignRawBytes request, without which its node cannot propose a block.
 *
 * The signed bytes are never those of a vote, a proposal or a vote extension. Each of those begins
 * with a length and a protobuf tag. In the prefix, "C" is a complete length, and "O" is no tag,
 * because wire type 7 does not exist.
 *
 * Raw messages need no watermark or arbiter. The chain accepts no evidence about them, and a compact
 * block counts only with the signed proposal inside it, which does pass those checks.
 */

const prefix = Buffer.from('COMET::RAW_BYTES::SIGN');

export interface RawBytes {
  readonly chainId: string;
  /** The whole encoded request: the chain id, the payload and the name of its purpose. */
  readonly encoded: Uint8Array;
}

/**
 * Returns null unless the request has exactly Celestia's three fields. CometBFT 1.x gives the same
 * number to SignBytes, which has one field and no prefix, and so could be a vote.
 */
export const readRawBytes = (encoded: Uint8Array): RawBytes | null => {
  const values: Uint8Array[] = [new Uint8Array(), new Uint8Array(), new Uint8Array()];
  const store = (index: number) =>
    bytesField((value) => {
      values[index] = value;
    });
  readFields(encoded, { 1: store(0), 2: store(1), 3: store(2) });
  const canonical = new BinaryWriter();
  for (const [index, value] of values.entries()) {
    if (value.length === 0) return null;
    canonical.tag(index + 1, WireType.LengthDelimited).bytes(value);
  }
  if (Buffer.compare(canonical.finish(), encoded) !== 0) return null;
  return { chainId: Buffer.from(values[0] ?? []).toString(), encoded };
};

export const rawSignBytes = ({ encoded }: RawBytes): Buffer =>
  Buffer.concat([prefix, new BinaryWriter().bytes(encoded).finish()]);
