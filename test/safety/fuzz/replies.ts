/** Replaces the global `fetch` with a fake chain endpoint. */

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

/** Routes every request to `respond` until `restoreFetch` is called. */
export const stubFetch = (respond: (url: URL, body: string) => Reply): void => {
  globalThis.fetch = (async (url: URL, init?: { body?: string }) =>
    toResponse(respond(url, init?.body ?? ''))) as unknown as typeof fetch;
};
export const restoreFetch = (): void => {
  globalThis.fetch = realFetch;
};
