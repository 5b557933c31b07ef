import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { FrameReader } from '../../chains/cometbft/node/privval/frames.ts';
import { voteTypes } from '../../chains/cometbft/node/privval/read.ts';
import { delimited } from '../../chains/cometbft/node/privval/write.ts';

/**
 * The node's side of CometBFT's privval socket. It listens, and asks the signer that connects to
 * sign one prevote per height.
 */

export const chainId = 'bench';
const signVoteRequest = 3;
const signedVoteResponse = 4;
const errorField = 2;

const encodeRequest = (height: number, hash: Buffer): Buffer => {
  const writer = new BinaryWriter();
  writer.tag(signVoteRequest, WireType.LengthDelimited).fork();
  writer.tag(1, WireType.LengthDelimited).fork();
  writer.tag(1, WireType.Varint).int32(voteTypes.prevote).tag(2, WireType.Varint).int64(height);
  // The block's id, with its set of parts.
  writer.tag(4, WireType.LengthDelimited).fork().tag(1, WireType.LengthDelimited).bytes(hash);
  writer.tag(2, WireType.LengthDelimited).fork().tag(1, WireType.Varint).uint32(1);
  writer.tag(2, WireType.LengthDelimited).bytes(hash).join().join();
  // The time and the validator's address.
  writer.tag(5, WireType.LengthDelimited).fork().tag(1, WireType.Varint).int64(height).join();
  writer.tag(6, WireType.LengthDelimited).bytes(hash.subarray(0, 20));
  writer.join().tag(2, WireType.LengthDelimited).string(chainId);
  return delimited(writer.join().finish());
};

/** True for a signed vote, false for a refusal. @throws Error on any other response. */
const isSigned = (frame: Uint8Array): boolean => {
  const outer = new BinaryReader(frame);
  const [field] = outer.tag();
  if (field !== signedVoteResponse) throw new Error(`answer ${field} to a vote`);
  const inner = new BinaryReader(outer.bytes());
  while (inner.pos < inner.len) {
    const [innerField, wire] = inner.tag();
    if (innerField === errorField) return false;
    inner.skip(wire, innerField);
  }
  return true;
};

export class GuardSocket {
  readonly #hash: Buffer;
  #socket: Socket | null = null;
  #resolvePending: ((signed: boolean) => void) | null = null;

  /**
   * @param node its name is hashed into each vote, so that two nodes' votes for one height
   * conflict.
   */
  constructor(path: string, node: string) {
    this.#hash = createHash('sha256').update(node).digest();
    rmSync(path, { force: true });
    createServer((socket) => {
      this.#accept(socket);
    }).listen(path);
  }

  #accept(socket: Socket): void {
    const reader = new FrameReader();
    this.#socket?.destroy();
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      for (const frame of reader.push(chunk)) this.#settle(isSigned(frame));
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      if (this.#socket !== socket) return;
      this.#socket = null;
      this.#settle(false);
    });
  }

  #settle(signed: boolean): void {
    const resolvePending = this.#resolvePending;
    this.#resolvePending = null;
    resolvePending?.(signed);
  }

  /** Only one request may be pending at a time. */
  sign(height: number): Promise<boolean> {
    const socket = this.#socket;
    if (socket === null) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.#resolvePending = resolve;
      socket.write(encodeRequest(height, this.#hash));
    });
  }
}
