import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { createServer, type Server, type Socket } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import {
  publicKey,
  dir,
  createSigner,
  useFolder,
} from '../../../../test/support/chains/privval.ts';
import { NodeHealth } from '../node-health.ts';
import { Connection } from './connection.ts';
import { FrameReader } from './frames.ts';
import { delimited } from './write.ts';
import { patientClock } from '../../../../test/support/patient-clock.ts';

useFolder();

const request = (field: number, build: (writer: BinaryWriter) => void): Buffer => {
  const writer = new BinaryWriter();
  writer.tag(field, WireType.LengthDelimited).fork();
  build(writer);
  return delimited(writer.join().finish());
};
const signVote = (height: number, fill: number): Buffer =>
  request(3, (writer) => {
    writer.tag(1, WireType.LengthDelimited).fork();
    writer.tag(1, WireType.Varint).int32(2).tag(2, WireType.Varint).int64(height);
    writer
      .tag(4, WireType.LengthDelimited)
      .fork()
      .tag(1, WireType.LengthDelimited)
      .bytes(Buffer.alloc(32, fill))
      .join();
    writer.join().tag(2, WireType.LengthDelimited).string('c');
  });

/**
 * The node's side: accepts the signer, sends a request, and reads the field numbers of the
 * response.
 */
class Node {
  readonly #server: Server;
  readonly #sockets: Socket[] = [];
  constructor(path: string) {
    this.#server = createServer((socket) => this.#sockets.push(socket)).listen(path);
  }
  async socket(index: number): Promise<Socket> {
    while (this.#sockets.length <= index) await once(this.#server, 'connection');
    return this.#sockets[index] as Socket;
  }
  async request(socket: Socket, frame: Buffer): Promise<{ field: number; inner: number[] }> {
    const reader = new FrameReader();
    socket.write(frame);
    for (;;) {
      const [chunk] = (await once(socket, 'data')) as [Buffer];
      const [response] = reader.push(chunk);
      if (response) return this.#fields(response);
    }
  }
  #fields(bytes: Uint8Array): { field: number; inner: number[] } {
    const outer = new BinaryReader(bytes);
    const [field] = outer.tag();
    const message = outer.bytes();
    const inner = new BinaryReader(message);
    const fields: number[] = [];
    while (inner.pos < inner.len) {
      const [item, wire] = inner.tag();
      fields.push(item);
      inner.skip(wire, item);
    }
    return { field, inner: fields };
  }
  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }
}

describe('over the socket', () => {
  const talk = async (
    isOpen: () => boolean,
    conversation: (node: Node) => Promise<void>,
    beforeDuty: (height: number) => Promise<void> = async () => undefined,
  ): Promise<void> => {
    const path = join(dir, 's');
    const node = new Node(path);
    const stop = new AbortController();
    const connection = new Connection({
      path,
      publicKey,
      signer: createSigner(isOpen),
      beforeDuty,
      horizon: new NodeHealth({
        chainId: 'c',
        clock: patientClock,
        rpc: '',
        signed: () => null,
        fetchJson: async () => ({
          result: { sync_info: { latest_block_height: '4', catching_up: false } },
        }),
      }).horizon,
      clock: patientClock,
      signal: stop.signal,
    });
    const running = connection.run();
    try {
      await conversation(node);
    } finally {
      stop.abort();
      node.close();
      await running;
    }
  };
  test('a standby responds to public key and ping requests, and refuses to sign with a reason', async () => {
    await talk(
      () => false,
      async (node) => {
        const socket = await node.socket(0);
        expect(
          await node.request(
            socket,
            request(1, (writer) => writer.tag(1, WireType.LengthDelimited).string('c')),
          ),
        ).toEqual({ field: 2, inner: [1, 3, 4] });
        expect(
          await node.request(
            socket,
            request(7, () => undefined),
          ),
        ).toEqual({ field: 8, inner: [] });
        expect(await node.request(socket, signVote(5, 1))).toEqual({ field: 4, inner: [1, 2] });
      },
    );
  });
  test('a vote far above the head is refused, and blocks no honest vote', async () => {
    await talk(
      () => true,
      async (node) => {
        const socket = await node.socket(0);
        expect(await node.request(socket, signVote(Number.MAX_SAFE_INTEGER, 1))).toEqual({
          field: 4,
          inner: [1, 2],
        });
        expect(await node.request(socket, signVote(5, 1))).toEqual({ field: 4, inner: [1] });
      },
    );
  });
  test('the holder signs, and refuses the same duty with another block', async () => {
    await talk(
      () => true,
      async (node) => {
        const socket = await node.socket(0);
        expect(await node.request(socket, signVote(5, 1))).toEqual({ field: 4, inner: [1] });
        expect(await node.request(socket, signVote(5, 2))).toEqual({ field: 4, inner: [1, 2] });
      },
    );
  });
  test('a delayed vote is checked against the gate after the delay', async () => {
    let isOpen = false;
    await talk(
      () => isOpen,
      async (node) => {
        const socket = await node.socket(0);
        expect(await node.request(socket, signVote(5, 1))).toEqual({ field: 4, inner: [1] });
        expect(await node.request(socket, signVote(6, 1))).toEqual({ field: 4, inner: [1, 2] });
      },
      async (height) => {
        await setImmediate();
        isOpen = height === 5;
      },
    );
  });
  test('SignBytes of CometBFT 1.x gets an error, and the connection keeps signing', async () => {
    await talk(
      () => true,
      async (node) => {
        const socket = await node.socket(0);
        const raw = request(9, (writer) => writer.tag(1, WireType.LengthDelimited).string('x'));
        expect(await node.request(socket, raw)).toEqual({ field: 10, inner: [2] });
        expect(await node.request(socket, signVote(5, 1))).toEqual({ field: 4, inner: [1] });
      },
    );
  });
  test('garbage ends the connection, and the signer redials', async () => {
    await talk(
      () => true,
      async (node) => {
        const first = await node.socket(0);
        first.write(Buffer.from([0xff, 0xff, 0xff, 0xff, 0xff]));
        const second = await node.socket(1);
        expect(
          await node.request(
            second,
            request(7, () => undefined),
          ),
        ).toEqual({ field: 8, inner: [] });
      },
    );
  });
});
