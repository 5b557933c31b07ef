import type { KeyObject } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import {
  promiseRequest,
  type PromiseResponse,
  type PromiseRequest,
} from '../../core/safety/peer-promises.ts';
import type { Clock, DurationMs } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { hasValidSignature, signedLineSchema, LineReader, encodeSignedLine } from './wire.ts';

/**
 * The server that gives promises to other guards. Each connection carries one request and one
 * response, and few are open at a time.
 */

const maxConnections = 16;

export interface PeerServerOptions {
  readonly clock: Pick<Clock, 'timeout'>;
  readonly privateKey: KeyObject;
  /** The public keys of the nodes that may send requests, by node id. */
  readonly keys: ReadonlyMap<string, KeyObject>;
  /** The maximum duration of one connection. */
  readonly timeoutMs: DurationMs;
  /**
   * Called for each request with a valid signature. It is synchronous, so that a promise is
   * recorded before its response is sent.
   */
  readonly respond: (request: PromiseRequest) => PromiseResponse;
}

export class PeerServer {
  readonly #options: PeerServerOptions;
  readonly #server: Server;
  readonly #open = new Set<Socket>();

  constructor(options: PeerServerOptions) {
    this.#options = options;
    this.#server = createServer({ pauseOnConnect: true }, (socket) => {
      // Any host may connect and send anything, so a failed connection is not worth a log line.
      this.#serve(socket)
        .catch(() => undefined)
        .finally(() => {
          socket.destroy();
        });
    });
    this.#server.maxConnections = maxConnections;
  }

  /**
   * Resolves with the port once the server listens.
   * @throws the system's error if the address is unavailable.
   */
  listen(endpoint: { host: string; port: number }, signal: AbortSignal): Promise<number> {
    signal.addEventListener('abort', () => {
      this.#server.close();
      for (const socket of this.#open) socket.destroy();
    });
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(endpoint, () => {
        this.#server.off('error', reject);
        this.#server.on('error', () => undefined);
        const address = this.#server.address();
        resolve(typeof address === 'object' && address !== null ? address.port : endpoint.port);
      });
    });
  }

  async #serve(socket: Socket): Promise<void> {
    const { clock, privateKey, keys, timeoutMs, respond } = this.#options;
    this.#open.add(socket);
    socket.on('error', () => undefined).once('close', () => this.#open.delete(socket));
    const signal = clock.timeout(timeoutMs);
    const challenge = randomHex(32);
    socket.write(`${JSON.stringify({ challenge })}\n`);
    const line = await new LineReader(socket).read(signedLineSchema(promiseRequest), signal);
    const key = keys.get(line.said.asker);
    // An unauthenticated client learns nothing, not even a refusal.
    if (key === undefined || !hasValidSignature('question', challenge, line, key)) return;
    const responseLine = encodeSignedLine('answer', challenge, respond(line.said), privateKey);
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => {
        resolve();
      });
      socket.once('close', () => {
        resolve();
      });
      socket.end(responseLine, () => {
        resolve();
      });
    });
  }
}
