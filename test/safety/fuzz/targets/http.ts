import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { readLimited } from '../../../../adapters/os/http-client.ts';
import { getJson, parseJsonResponse } from '../../../../chains/shared/rpc/http.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { longLength, mutateText, noise } from '../mutate.ts';
import { ensure, ensureEqual, target, type Outcome } from '../target.ts';

/**
 * Fuzzes the size-limited HTTP reader with endless, oversized, truncated and compressed bodies.
 * Most are injected, and some are served over loopback.
 */

interface Input {
  readonly status: number;
  readonly bytes: Buffer;
  readonly chunk: number;
  readonly trick: 'none' | 'endless' | 'broken' | 'empty' | 'large';
  /** How to serve it over a real socket, if at all. */
  readonly wire: 'no' | 'plain' | 'gzip' | 'bomb' | 'redirect' | 'short' | 'drip' | 'garbage';
}

const limit = 2_000_000;
const wires = ['plain', 'gzip', 'bomb', 'redirect', 'short', 'drip', 'garbage'] as const;
const bomb = gzipSync(Buffer.alloc(30_000_000, 0x20));
const never = new AbortController().signal;
let server: Server;
let base = '';
let serve: Input;

const toStream = ({ bytes, chunk, trick }: Input): ReadableStream<Uint8Array> => {
  let at = 0;
  return new ReadableStream({
    pull: (controller) => {
      if (trick === 'empty') controller.close();
      else if (trick === 'broken' && at >= bytes.length / 2) {
        controller.error(new Error('the peer went away'));
      } else if (trick === 'endless') controller.enqueue(new Uint8Array(200_000).fill(0x20));
      else if (trick === 'large' && at < limit + 10) {
        controller.enqueue(new Uint8Array(500_000).fill(0x20));
      } else if (at >= bytes.length) controller.close();
      else controller.enqueue(new Uint8Array(bytes.subarray(at, at + chunk)));
      at += trick === 'large' ? 500_000 : chunk;
    },
  });
};

export const http = target<Input>({
  name: 'http-reader',
  about: 'chains/shared/rpc/http.ts getJson',
  refuses: (error) => error instanceof Error && error.message.length < 3_000,
  // A dripping body times out after 60 ms, but a slow machine may need longer to decompress the
  // others.
  budgetMs: ({ wire }) => (wire === 'no' ? 250 : 1_000),
  open: async () => {
    server = createServer((request, response) => {
      const { wire, bytes } = serve;
      if (wire === 'plain') response.end(bytes);
      else if (wire === 'gzip') response.setHeader('content-encoding', 'gzip').end(gzipSync(bytes));
      else if (wire === 'bomb') response.setHeader('content-encoding', 'gzip').end(bomb);
      else if (wire === 'redirect') response.writeHead(302, { location: '/elsewhere' }).end();
      else if (wire === 'short') {
        response.writeHead(200, { 'content-length': String(bytes.length + 10) }).write(bytes);
        response.destroy();
      } else if (wire === 'drip') {
        response.write(bytes);
      } else {
        request.socket.end('HTTP/1.1 200 OK\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\n{}');
      }
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  },
  close: async () => {
    server.closeAllConnections();
    server.close();
    await once(server, 'close');
  },
  make: (random, valid) => {
    const value = JSON.stringify({
      result: random.once(20) ? 'x'.repeat(longLength(random)) : 'é😀',
      list: [1, 2, { a: null }],
    });
    const body = valid
      ? value
      : random.once(3)
        ? noise(random)
        : random.once(2)
          ? mutateText(random, value)
          : value;
    const wire = random.once(800) ? random.pick(wires) : 'no';
    return {
      status: valid || !random.once(8) ? 200 : random.pick([201, 400, 404, 500, 503]),
      bytes: !valid && random.once(20) ? random.bytes(random.below(200)) : Buffer.from(body),
      chunk: random.pick([1_000, 65_536, random.between(20, 400)]),
      trick:
        valid || !random.once(8)
          ? 'none'
          : random.once(20)
            ? random.pick(['endless', 'large'] as const)
            : random.pick(['broken', 'empty'] as const),
      wire: valid ? (wire === 'no' ? 'no' : random.pick(['plain', 'gzip'] as const)) : wire,
    };
  },
  run: async (input): Promise<Outcome> => {
    serve = input;
    const found =
      input.wire === 'no'
        ? parseJsonResponse({
            status: input.status,
            text: await readLimited(Readable.fromWeb(toStream(input)), limit),
          })
        : await getJson(
            base,
            '/status',
            input.wire === 'drip' ? systemClock.timeout(durationMs(60)) : never,
          );
    const { wire, trick, status, bytes } = input;
    ensure(
      ['no', 'plain', 'gzip'].includes(wire) &&
        (wire !== 'no' || (trick !== 'endless' && trick !== 'large')),
      `a response was accepted: ${wire} ${trick}`,
    );
    ensure(wire !== 'no' || (status >= 200 && status < 300), 'an error response was accepted');
    ensureEqual(found, JSON.parse(bytes.toString('utf8')), 'the answer');
    return 'accepted';
  },
});
