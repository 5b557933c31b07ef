import { createServer, type Server } from 'node:http';
import { readRequestBytes, closeServer, listen } from '../../../../local/loopback.ts';

/** A strict JSON-RPC 2.0 endpoint on loopback. */

const maxBytes = 100_000;

export class RpcError extends Error {
  readonly code: number;
  readonly data: unknown;

  constructor(code: number, message: string, data?: unknown) {
    super(message);
    this.code = code;
    this.data = data;
  }
}

export type RpcMethod = (method: string, params: unknown) => unknown;

interface RpcRequest {
  readonly jsonrpc?: unknown;
  readonly id?: unknown;
  readonly method?: unknown;
  readonly params?: unknown;
}

/** The JSON-RPC reply to one request. */
export const replyTo = (text: string, handler: RpcMethod): unknown => {
  let request: RpcRequest;
  try {
    request = JSON.parse(text) as RpcRequest;
  } catch {
    return { jsonrpc: '2.0', error: { code: -32700, message: 'Parse error' }, id: null };
  }
  const { jsonrpc, id, method, params } = request;
  if (jsonrpc !== '2.0' || typeof method !== 'string') {
    return { jsonrpc: '2.0', error: { code: -32600, message: 'Invalid request' }, id: id ?? null };
  }
  try {
    return { jsonrpc: '2.0', result: handler(method, params), id };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return {
      jsonrpc: '2.0',
      error: {
        code: error.code,
        message: error.message,
        ...(error.data === undefined ? {} : { data: error.data }),
      },
      id,
    };
  }
};

export interface Endpoint {
  readonly url: string;
  close(): Promise<void>;
}

/** @param get handles GET requests by path. Undefined gives a 404. */
export const serveRpc = async (
  handler: RpcMethod,
  get: (path: string) => unknown = () => undefined,
  port = 0,
): Promise<Endpoint> => {
  const server: Server = createServer((request, response) => {
    const send = (status: number, value: unknown): void => {
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));
    };
    if (request.method === 'GET') {
      const found = get(new URL(request.url ?? '/', 'http://x').pathname);
      send(found === undefined ? 404 : 200, found ?? null);
      return;
    }
    readRequestBytes(request, maxBytes, () => new Error('too large')).then(
      (bytes) => {
        send(200, replyTo(bytes.toString('utf8'), handler));
      },
      () => {
        send(413, null);
      },
    );
  });
  const url = await listen(server, port);
  return { url, close: () => closeServer(server) };
};
