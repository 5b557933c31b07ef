import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import {
  bytesField,
  int32Field,
  int64Field,
  readFields,
  stringField,
} from '../../protocol/protobuf.ts';
import { readRawBytes, type RawBytes } from './raw-bytes.ts';

/** Decodes the privval requests of CometBFT 0.37 to 1.x, and of celestia-core. */

export interface Timestamp {
  readonly seconds: bigint;
  readonly nanos: number;
}
export interface PartSetHeader {
  readonly total: number;
  readonly hash: Uint8Array;
}
export interface BlockId {
  readonly hash: Uint8Array;
  readonly parts: PartSetHeader;
}

export interface Vote {
  readonly kind: 'vote';
  readonly type: number;
  readonly height: bigint;
  readonly round: number;
  readonly blockId: BlockId;
  readonly timestamp: Timestamp;
  readonly address: Uint8Array;
  readonly index: number;
  readonly extension: Uint8Array;
}
export interface Proposal {
  readonly kind: 'proposal';
  readonly type: number;
  readonly height: bigint;
  readonly round: number;
  readonly polRound: number;
  readonly blockId: BlockId;
  readonly timestamp: Timestamp;
}
export type PrivvalRequest =
  | { readonly kind: 'pubKey'; readonly chainId: string }
  | { readonly kind: 'sign'; readonly duty: Vote | Proposal; readonly chainId: string }
  | { readonly kind: 'raw'; readonly raw: RawBytes }
  | { readonly kind: 'ping' }
  /** A request added by a later version or a fork, identified by its field number. */
  | { readonly kind: 'other'; readonly field: number };

/** Requests have odd field numbers. From this one on, versions and forks differ. */
export const rawBytesField = 9;
const lastField = 2 ** 29 - 1;

export const voteTypes = { prevote: 1, precommit: 2, proposal: 32 } as const;

const readTimestamp = (bytes: Uint8Array): Timestamp => {
  let seconds = 0n;
  let nanos = 0;
  readFields(bytes, {
    1: int64Field((value) => {
      seconds = value;
    }),
    2: int32Field((value) => {
      nanos = value;
    }),
  });
  return { seconds, nanos };
};

const readBlockId = (bytes: Uint8Array): BlockId => {
  let [hash, total, partsHash] = [new Uint8Array(), 0, new Uint8Array()] as [
    Uint8Array,
    number,
    Uint8Array,
  ];
  const parts = (value: Uint8Array): void => {
    readFields(value, {
      1: int32Field((count) => {
        total = count >>> 0;
      }),
      2: bytesField((digest) => {
        partsHash = digest;
      }),
    });
  };
  readFields(bytes, {
    1: bytesField((value) => {
      hash = value;
    }),
    2: bytesField(parts),
  });
  return { hash, parts: { total, hash: partsHash } };
};

const noBlock: BlockId = { hash: new Uint8Array(), parts: { total: 0, hash: new Uint8Array() } };
const zeroTime: Timestamp = { seconds: 0n, nanos: 0 };

const readVote = (bytes: Uint8Array): Vote => {
  const vote = {
    kind: 'vote' as const,
    type: 0,
    height: 0n,
    round: 0,
    blockId: noBlock,
    timestamp: zeroTime,
    address: new Uint8Array() as Uint8Array,
    index: 0,
    extension: new Uint8Array() as Uint8Array,
  };
  readFields(bytes, {
    1: int32Field((value) => {
      vote.type = value;
    }),
    2: int64Field((value) => {
      vote.height = value;
    }),
    3: int32Field((value) => {
      vote.round = value;
    }),
    4: bytesField((value) => {
      vote.blockId = readBlockId(value);
    }),
    5: bytesField((value) => {
      vote.timestamp = readTimestamp(value);
    }),
    6: bytesField((value) => {
      vote.address = value;
    }),
    7: int32Field((value) => {
      vote.index = value;
    }),
    9: bytesField((value) => {
      vote.extension = value;
    }),
  });
  return vote;
};

const readProposal = (bytes: Uint8Array): Proposal => {
  const proposal = {
    kind: 'proposal' as const,
    type: 0,
    height: 0n,
    round: 0,
    polRound: 0,
    blockId: noBlock,
    timestamp: zeroTime,
  };
  readFields(bytes, {
    1: int32Field((value) => {
      proposal.type = value;
    }),
    2: int64Field((value) => {
      proposal.height = value;
    }),
    3: int32Field((value) => {
      proposal.round = value;
    }),
    4: int32Field((value) => {
      proposal.polRound = value;
    }),
    5: bytesField((value) => {
      proposal.blockId = readBlockId(value);
    }),
    6: bytesField((value) => {
      proposal.timestamp = readTimestamp(value);
    }),
  });
  return proposal;
};

/**
 * Decodes one request from the bytes inside a frame.
 * @throws Error if they are not a request.
 */
export const readRequest = (bytes: Uint8Array): PrivvalRequest => {
  let request: PrivvalRequest | undefined;
  const sign = (read: (value: Uint8Array) => Vote | Proposal) =>
    bytesField((message) => {
      let [duty, chainId] = [undefined, ''] as [Vote | Proposal | undefined, string];
      readFields(message, {
        1: bytesField((value) => {
          duty = read(value);
        }),
        2: stringField((value) => {
          chainId = value;
        }),
      });
      if (!duty) throw new Error('a sign request without a message');
      request = { kind: 'sign', duty, chainId };
    });
  readFields(bytes, {
    1: bytesField((message) => {
      let chainId = '';
      readFields(message, {
        1: stringField((value) => {
          chainId = value;
        }),
      });
      request = { kind: 'pubKey', chainId };
    }),
    3: sign(readVote),
    5: sign(readProposal),
    7: bytesField(() => {
      request = { kind: 'ping' };
    }),
  });
  if (request) return request;
  const reader = new BinaryReader(bytes);
  const [field, wire] = bytes.length === 0 ? [0] : reader.tag();
  if (
    field >= rawBytesField &&
    field < lastField &&
    field % 2 === 1 &&
    wire === WireType.LengthDelimited
  ) {
    const raw = field === rawBytesField ? readRawBytes(reader.bytes()) : null;
    return raw ? { kind: 'raw', raw } : { kind: 'other', field };
  }
  throw new Error('not a request');
};
