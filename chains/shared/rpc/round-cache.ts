import { joinUrl, parseJsonResponse, request, type HttpRequest } from './http.ts';
import type { RecentCache } from './recent-cache.ts';
import { createRpc, type RpcCall } from './rpc.ts';

/**
 * The responses of one vantage in one probe round. Validators of the same chain send the same
 * requests, so each is sent once and all share its result or error.
 */
export interface VantageCache {
  once<T>(key: string, load: () => Promise<T>): Promise<T>;
  has(key: string): boolean;
}

/** For a probe outside a round: every request is sent. */
export const noCache: VantageCache = { once: (_key, load) => load(), has: () => false };

/** A vantage's URL, with its cached responses. */
export interface Endpoint {
  readonly url: string;
  readonly signal: AbortSignal;
  readonly cache: VantageCache;
  /** Only in a watcher's rounds. A failover's checks read everything anew. */
  readonly recent?: RecentCache;
  /** Every request to a vantage goes through this. */
  readonly request: HttpRequest;
}

/** An endpoint without a cache. */
export const createEndpoint = (url: string, signal: AbortSignal): Endpoint => ({
  url,
  signal,
  cache: noCache,
  request,
});

export class SharedCache implements VantageCache {
  readonly #requests = new Map<string, Promise<unknown>>();

  once<T>(key: string, load: () => Promise<T>): Promise<T> {
    const cached = this.#requests.get(key) as Promise<T> | undefined;
    if (cached) return cached;
    const pending = load();
    this.#requests.set(key, pending);
    return pending;
  }

  has(key: string): boolean {
    return this.#requests.has(key);
  }
}

/**
 * The caches of one probe round. Vantages never share responses, so two that agree have each
 * observed the chain themselves.
 */
export class RoundCache {
  readonly #caches = new Map<string, SharedCache>();

  /** @param kind the chain kind, because each kind parses responses differently. */
  forVantage({
    kind,
    vantage,
    url,
  }: {
    readonly kind: string;
    readonly vantage: string;
    readonly url: string;
  }): VantageCache {
    const key = JSON.stringify([kind, vantage, url]);
    const cached = this.#caches.get(key) ?? new SharedCache();
    this.#caches.set(key, cached);
    return cached;
  }
}

/** JSON-RPC calls to an endpoint. Identical ones in a round are sent once. */
export const cachedRpc = (endpoint: Endpoint): RpcCall => {
  const call = createRpc(endpoint.request);
  return (url, body, signal) =>
    endpoint.cache.once(JSON.stringify(body), () => call(url, body, signal));
};

/** Fetches the JSON at `path`, without the cache. @throws Error on any failure. */
export const fetchJson = async (endpoint: Endpoint, path: string): Promise<unknown> =>
  parseJsonResponse(await endpoint.request(joinUrl(endpoint.url, path), {}, endpoint.signal));
