import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter } from 'node:events';
import type { Clock } from '../../../../core/safety/time.ts';
import type { PeerSockets } from './peer-link.ts';

/** The part of `node:http` that Baton and the fakes use, in memory and without the event loop. */

export interface Request {
  readonly method: string;
  /** The path and the query. */
  readonly url: string;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

export interface Response {
  readonly status: number;
  readonly text: string;
}

/** Null means that the connection was refused or reset. */
export type Handler = (request: Request) => Response | null | Promise<Response | null>;

/** What one process sees of its machine's network. */
export interface Sockets {
  readonly clock: Clock;
  send(url: URL, request: Request, reply: (response: Response | null) => void): void;
  /** Null closes the server. */
  listen(handler: Handler | null, port?: number): void;
  /** Without it, the process has at most one server. */
  choosePort?(): number;
  /** Its link to the other guards. */
  readonly peers?: PeerSockets;
}

export const currentSockets = new AsyncLocalStorage<Sockets>();

export const getSockets = (): Sockets => {
  const sockets = currentSockets.getStore();
  if (!sockets) throw new TypeError('the network was used outside a simulated process');
  return sockets;
};

export const json = (value: unknown): Response => ({ status: 200, text: JSON.stringify(value) });

/** The guard changes the owner of real files to this user, so it must be the current one. */
export const clientUser = {
  name: 'validator',
  uid: process.getuid?.() ?? 0,
  gid: process.getgid?.() ?? 0,
};
/** The client keeps one connection to the guard. `socketTable` is its row in /proc/net/tcp. */
const socket = { remoteAddress: '127.0.0.1', remotePort: 2, localPort: 1 };
export const socketTable = `0: 0100007F:0002 0100007F:0001 01 0:0 0:0 0 ${clientUser.uid} 0 1\n`;

class Message extends EventEmitter {
  readonly body: Buffer;
  headers = {};
  statusCode = 0;

  constructor(text: string) {
    super();
    this.body = Buffer.from(text);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
    yield this.body;
  }

  destroy(error?: Error): void {
    if (error) this.emit('error', error);
  }
}

type RequestOptions = Pick<Request, 'method' | 'headers'> & { readonly signal?: AbortSignal };

class Call extends EventEmitter {
  readonly #url: URL;
  readonly #options: RequestOptions;
  #isOver = false;

  constructor(url: URL, options: RequestOptions) {
    super();
    this.#url = url;
    this.#options = options;
  }

  end(body = ''): void {
    const { method, headers, signal } = this.#options;
    const abort = (): void => this.#fail('ABORT_ERR');
    if (signal?.aborted) return abort();
    signal?.addEventListener('abort', abort);
    const url = this.#url.pathname + this.#url.search;
    getSockets().send(this.#url, { method, url, headers, body }, (response) => {
      signal?.removeEventListener('abort', abort);
      if (this.#isOver) return;
      if (response === null) return this.#fail('ECONNREFUSED');
      const message = new Message(response.text);
      message.statusCode = response.status;
      this.emit('response', message);
      message.emit('data', message.body);
      message.emit('end');
    });
  }

  #fail(code: string): void {
    this.destroy();
    this.emit('error', Object.assign(new Error(code), { code }));
  }

  destroy(): void {
    this.#isOver = true;
  }
}

export const request = (url: URL, options: RequestOptions, onResponse?: () => void): Call => {
  const call = new Call(url, options);
  return onResponse ? call.once('response', onResponse) : call;
};

type Listener = (request: unknown, response: unknown) => void;

const toHandler =
  (listener: Listener): Handler =>
  ({ body, ...head }) =>
    new Promise((resolve) => {
      listener(Object.assign(new Message(body), head, { socket }), {
        writeHead: (status: number) => ({ end: (text = '') => resolve({ status, text }) }),
        destroy: () => resolve(null),
      });
    });

export const createServer = (...args: unknown[]): EventEmitter => {
  const sockets = getSockets();
  const server = new EventEmitter();
  const port = sockets.choosePort?.() ?? socket.localPort;
  const change = (handler: Handler | null, event: string): void => {
    sockets.listen(handler, port);
    queueMicrotask(() => server.emit(event));
  };
  return Object.assign(server, {
    listen: () => change(AsyncLocalStorage.bind(toHandler(args.at(-1) as Listener)), 'listening'),
    close: (onClosed?: () => void) => {
      if (onClosed) server.once('close', onClosed);
      change(null, 'close');
    },
    closeAllConnections: () => undefined,
    address: () => ({ port }),
  });
};
