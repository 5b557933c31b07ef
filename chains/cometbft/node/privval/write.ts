import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { createHash } from 'node:crypto';
import {
  rawBytesField,
  voteTypes,
  type BlockId,
  type Proposal,
  type Timestamp,
  type Vote,
} from './read.ts';

/** Encodes the canonical sign bytes, and framed privval responses. */

const writeMessage = (
  writer: BinaryWriter,
  field: number,
  build: (inner: BinaryWriter) => void,
): BinaryWriter => {
  writer.tag(field, WireType.LengthDelimited).fork();
  build(writer);
  return writer.join();
};
const writeBytes = (writer: BinaryWriter, field: number, value: Uint8Array): void => {
  if (value.length > 0) writer.tag(field, WireType.LengthDelimited).bytes(value);
};
const writeInt = (writer: BinaryWriter, field: number, value: number): void => {
  if (value !== 0) writer.tag(field, WireType.Varint).int32(value);
};
const writeLong = (writer: BinaryWriter, field: number, value: bigint): void => {
  if (value !== 0n) writer.tag(field, WireType.Varint).int64(value);
};
const writeFixed = (writer: BinaryWriter, field: number, value: bigint): void => {
  if (value !== 0n) writer.tag(field, WireType.Bit64).sfixed64(value);
};

const writeTimestamp = (
  writer: BinaryWriter,
  field: number,
  { seconds, nanos }: Timestamp,
): void => {
  writeMessage(writer, field, (inner) => {
    writeLong(inner, 1, seconds);
    writeInt(inner, 2, nanos);
  });
};

const writeBlockId = (writer: BinaryWriter, field: number, { hash, parts }: BlockId): void => {
  writeMessage(writer, field, (inner) => {
    writeBytes(inner, 1, hash);
    writeMessage(inner, 2, (header) => {
      if (parts.total !== 0) header.tag(1, WireType.Varint).uint32(parts.total);
      writeBytes(header, 2, parts.hash);
    });
  });
};

const isNil = ({ hash, parts }: BlockId): boolean =>
  hash.length === 0 && parts.total === 0 && parts.hash.length === 0;

/** Prefixes the length, as both signing and framing require. */
export const delimited = (bytes: Uint8Array): Buffer =>
  Buffer.from(new BinaryWriter().bytes(bytes).finish());

const encodeCanonical = (
  duty: Vote | Proposal,
  chainId: string,
  timestamp: Timestamp | null,
): Uint8Array => {
  const writer = new BinaryWriter();
  writeInt(writer, 1, duty.kind === 'vote' ? duty.type : voteTypes.proposal);
  writeFixed(writer, 2, duty.height);
  writeFixed(writer, 3, BigInt(duty.round));
  if (duty.kind === 'proposal') writeInt(writer, 4, duty.polRound);
  const shift = duty.kind === 'proposal' ? 1 : 0;
  if (!isNil(duty.blockId)) writeBlockId(writer, 4 + shift, duty.blockId);
  if (timestamp) writeTimestamp(writer, 5 + shift, timestamp);
  if (chainId !== '') writer.tag(6 + shift, WireType.LengthDelimited).string(chainId);
  return writer.finish();
};

/** The exact bytes against which CometBFT verifies a signature. */
export const signBytes = (
  duty: Vote | Proposal,
  chainId: string,
  timestamp: Timestamp = duty.timestamp,
): Buffer => delimited(encodeCanonical(duty, chainId, timestamp));

/** Hashes a duty without its timestamp. Two duties with the same hash are the same message. */
export const hashContent = (duty: Vote | Proposal, chainId: string): string =>
  createHash('sha256')
    .update(encodeCanonical(duty, chainId, null))
    .digest('hex');

export const extensionBytes = (vote: Vote, chainId: string): Buffer => {
  const writer = new BinaryWriter();
  writeBytes(writer, 1, vote.extension);
  writeFixed(writer, 2, vote.height);
  writeFixed(writer, 3, BigInt(vote.round));
  if (chainId !== '') writer.tag(4, WireType.LengthDelimited).string(chainId);
  return delimited(writer.finish());
};

/** A precommit for a block carries a signed extension; nil and prevotes never do. */
export const hasExtension = (duty: Vote | Proposal): duty is Vote =>
  duty.kind === 'vote' && duty.type === voteTypes.precommit && !isNil(duty.blockId);

export interface Signed {
  readonly signature: Uint8Array;
  readonly timestamp: Timestamp;
  readonly extensionSignature: Uint8Array | null;
}

const writeVote = (writer: BinaryWriter, vote: Vote, signed: Signed): void => {
  writeInt(writer, 1, vote.type);
  writeLong(writer, 2, vote.height);
  writeInt(writer, 3, vote.round);
  writeBlockId(writer, 4, vote.blockId);
  writeTimestamp(writer, 5, signed.timestamp);
  writeBytes(writer, 6, vote.address);
  writeInt(writer, 7, vote.index);
  writeBytes(writer, 8, signed.signature);
  // Omit the extension itself: a node reads at most 10,240 bytes, and uses only the signatures and
  // the timestamp.
  if (signed.extensionSignature) writeBytes(writer, 10, signed.extensionSignature);
};

const writeProposal = (writer: BinaryWriter, proposal: Proposal, signed: Signed): void => {
  writeInt(writer, 1, proposal.type);
  writeLong(writer, 2, proposal.height);
  writeInt(writer, 3, proposal.round);
  writeInt(writer, 4, proposal.polRound);
  writeBlockId(writer, 5, proposal.blockId);
  writeTimestamp(writer, 6, signed.timestamp);
  writeBytes(writer, 7, signed.signature);
};

const buildFrame = (build: (writer: BinaryWriter) => void): Buffer => {
  const writer = new BinaryWriter();
  build(writer);
  return delimited(writer.finish());
};

export const pongFrame = (): Buffer =>
  buildFrame((writer) => {
    writeMessage(writer, 8, () => undefined);
  });

export const pubKeyFrame = (publicKey: Uint8Array): Buffer =>
  buildFrame((writer) => {
    writeMessage(writer, 2, (response) => {
      writeMessage(response, 1, (key) => {
        writeBytes(key, 1, publicKey);
      });
      // 1.x reads these two instead. Each version skips what it does not know.
      writeBytes(response, 3, publicKey);
      response.tag(4, WireType.LengthDelimited).string('ed25519');
    });
  });

export const signedFrame = (duty: Vote | Proposal, signed: Signed): Buffer =>
  buildFrame((writer) => {
    if (duty.kind === 'vote') {
      writeMessage(writer, 4, (response) => {
        writeMessage(response, 1, (vote) => {
          writeVote(vote, duty, signed);
        });
      });
    } else {
      writeMessage(writer, 6, (response) => {
        writeMessage(response, 1, (proposal) => {
          writeProposal(proposal, duty, signed);
        });
      });
    }
  });

/** RemoteSignerError codes of this signer. */
export const refusalCodes = {
  notHolder: 1,
  watermark: 2,
  wrongChain: 3,
  state: 4,
  arbiter: 5,
  key: 6,
  unsupported: 7,
} as const;

const writeError = (response: BinaryWriter, code: number, description: string): void => {
  writeMessage(response, 2, (error) => {
    writeInt(error, 1, code);
    error.tag(2, WireType.LengthDelimited).string(description);
  });
};

export const refusalFrame = (duty: Vote | Proposal, code: number, description: string): Buffer =>
  buildFrame((writer) => {
    writeMessage(writer, duty.kind === 'vote' ? 4 : 6, (response) => {
      writeMessage(response, 1, () => undefined);
      writeError(response, code, description);
    });
  });

export const rawSignedFrame = (signature: Uint8Array): Buffer =>
  buildFrame((writer) => {
    writeMessage(writer, rawBytesField + 1, (response) => {
      writeBytes(response, 1, signature);
    });
  });

/** Refuses a request that is no duty. A response's field number is its request's plus one. */
export const errorFrame = (requestField: number, code: number, description: string): Buffer =>
  buildFrame((writer) => {
    writeMessage(writer, requestField + 1, (response) => {
      writeError(response, code, description);
    });
  });
