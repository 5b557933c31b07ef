import { createServer, type ServerResponse } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { closeServer, listen } from '../../../local/loopback.ts';

/** A fake JSON-RPC endpoint that can respond correctly, not at all, or with garbage. */

export type RpcResults = Record<string, unknown>;

/** Ways in which an endpoint can fail to return the requested result. */
export const badResponses: readonly (readonly [string, (response: ServerResponse) => void])[] = [
  ['answering 500', (response) => response.writeHead(500).end()],
  ['answering nonsense', (response) => response.end('<html>')],
  ['answering null', (response) => response.end('null')],
  ['responding without a result', (response) => response.end('{"jsonrpc":"2.0","id":"baton"}')],
  [
    'responding to another request',
    (response) => response.end('{"jsonrpc":"2.0","id":"other","result":1}'),
  ],
  ['responding in an older protocol', (response) => response.end('{"id":"baton","result":1}')],
  [
    'responding with a malformed error',
    (response) => response.end('{"jsonrpc":"2.0","id":"baton","error":"x"}'),
  ],
  [
    'responding with a result of another shape',
    (response) => response.end('{"jsonrpc":"2.0","id":"baton","result":{"a":[]}}'),
  ],
  ['redirecting', (response) => response.writeHead(302, { location: 'http://127.0.0.1:9/' }).end()],
  [
    'responding without end',
    (response) => {
      for (let count = 0; count < 40; count += 1) response.write('x'.repeat(100_000));
    },
  ],
  ['hanging up', (response) => response.destroy()],
];

export class FakeRpc {
  answers: RpcResults = {};
  /** Responses to GET, by path. */
  pages: RpcResults = {};
  bad: ((response: ServerResponse) => void) | null = null;
  readonly asked: { method: string; params: unknown }[] = [];
  url = '';
  readonly #server = createServer((request, response) => {
    if (this.bad) {
      this.bad(response);
      return;
    }
    void readText(request).then(
      (text) => {
        const reply = this.#reply(request.method ?? '', request.url ?? '/', text);
        response.setHeader('content-type', 'application/json').end(JSON.stringify(reply));
      },
      () => response.destroy(),
    );
  });

  async open(): Promise<void> {
    this.url = await listen(this.#server);
  }

  #reply(httpMethod: string, path: string, text: string): unknown {
    if (httpMethod === 'GET') return this.pages[path] ?? null;
    const { id, method, params } = JSON.parse(text) as {
      id: string;
      method: string;
      params: unknown;
    };
    this.asked.push({ method, params });
    const result = this.answers[method];
    if (result instanceof Error) {
      return { jsonrpc: '2.0', id, error: { code: Number(result.name), message: result.message } };
    }
    return { jsonrpc: '2.0', id, result };
  }

  close(): Promise<void> {
    return closeServer(this.#server);
  }
}

/** A JSON-RPC error for the endpoint to return. */
export const rpcError = (code: number, message: string): Error =>
  Object.assign(new Error(message), { name: String(code) });
