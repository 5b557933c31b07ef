import {
  joinUrl,
  parseJsonResponse,
  type getJson,
  type HttpRequest,
} from '../../../chains/shared/rpc/http.ts';
import { createChains } from '../../../chains/queries/index.ts';

/** A fake endpoint behind the global `fetch`, and behind the probes of `chains`. */

export interface Reply {
  readonly status: number;
  readonly body: string;
}

const chunkBytes = 65_536;

const toResponse = ({ status, body }: Reply): unknown => {
  const bytes = Buffer.from(body);
  let at = 0;
  return {
    ok: status >= 200 && status < 300,
    status,
    headers: new Headers(),
    body: {
      cancel: async () => undefined,
      *[Symbol.iterator]() {
        yield bytes;
      },
      getReader: () => ({
        cancel: async () => undefined,
        read: async () => {
          if (at >= bytes.length) return { done: true, value: undefined };
          at += chunkBytes;
          return { done: false, value: bytes.subarray(at - chunkBytes, at) };
        },
      }),
    },
  };
};

const realFetch = globalThis.fetch;
let current: (url: URL, body: string) => Reply;

const request: HttpRequest = async (url, { body, limits }) => {
  const { status, body: text } = current(url, body === undefined ? '' : JSON.stringify(body));
  if (text.length > (limits?.maxBytes ?? 2_000_000)) throw new Error('the answer is too large');
  return { status, text: status >= 200 && status < 300 ? Buffer.from(text).toString() : '' };
};
export const fetchJson: typeof getJson = async (base, path, signal) =>
  parseJsonResponse(await request(joinUrl(base, path), {}, signal));
export const chains = createChains(() => request);

/** Routes every request to `respond` until `restoreFetch` is called. */
export const stubFetch = (respond: (url: URL, body: string) => Reply): void => {
  current = respond;
  globalThis.fetch = (async (url: URL, init?: { body?: string }) =>
    toResponse(respond(url, init?.body ?? ''))) as unknown as typeof fetch;
};
export const restoreFetch = (): void => {
  globalThis.fetch = realFetch;
};
