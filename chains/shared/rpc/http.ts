import { defaultTimeoutMs } from '../../../core/config/vantage.ts';
import type { DurationMs, EpochMs } from '../../../core/safety/time.ts';
import { FairLimiter } from '../../../adapters/os/fair-limiter.ts';
import { createSender, type OutgoingRequest } from '../../../adapters/os/http-client.ts';

/**
 * HTTP requests to a chain's endpoint: limited in time, size and concurrency, and without
 * redirects. Responses are untrusted, so callers must parse them.
 */

const maxBodyBytes = 2_000_000;
/**
 * Limits concurrent requests, per endpoint and in total. Each uses a connection, and Lambda allows
 * 1,024 file descriptors.
 */
export const createLimiter = (each = 8): FairLimiter => new FairLimiter({ each, all: 256 });

export interface HttpLimits {
  readonly requestMs: DurationMs;
  readonly maxBytes: number;
}

/** Appends a path to a base URL, which may have a path of its own. */
export const joinUrl = (base: string, path: string): URL =>
  new URL(path.replace(/^\//, ''), base.endsWith('/') ? base : `${base}/`);

export interface Reply {
  readonly status: number;
  readonly text: string;
  /** By the caller's clock. Only a connection to a vantage has one. */
  readonly receivedMs?: EpochMs;
}

export type HttpRequest = (
  url: URL,
  options: { readonly body?: unknown; readonly limits?: HttpLimits },
  signal: AbortSignal,
) => Promise<Reply>;

export const buildRequest = (
  url: URL,
  { body, limits }: Parameters<HttpRequest>[1],
  headers: Readonly<Record<string, string>> = {},
): OutgoingRequest => ({
  url,
  headers: {
    accept: 'application/json',
    ...(body !== undefined && { 'content-type': 'application/json' }),
    ...headers,
  },
  ...(body !== undefined && { body: JSON.stringify(body) }),
  timeoutMs: limits?.requestMs ?? defaultTimeoutMs,
  maxBytes: limits?.maxBytes ?? maxBodyBytes,
});

const limiter = createLimiter();
const sendDirectly = createSender({});

/**
 * Sends a GET, or a POST with `body` as JSON, to a node's own endpoint and never through a proxy.
 * The timeout starts when the request leaves the queue.
 * @throws Error if no complete response arrives.
 */
export const request: HttpRequest = async (url, options, signal) => {
  const release = await limiter.acquire(url.origin);
  try {
    const { status, text } = await sendDirectly(buildRequest(url, options), signal);
    return { status, text };
  } finally {
    release();
  }
};

/** @throws Error unless the status is 2xx. */
export const parseJsonResponse = ({
  status,
  text,
}: {
  readonly status: number;
  readonly text: string;
}): unknown => {
  if (status < 200 || status > 299) throw new Error(`HTTP ${status}`);
  try {
    return JSON.parse(text) as unknown;
  } catch {
    // The parser's own error quotes the text, which may echo a credential.
    throw new SyntaxError('the response is not JSON');
  }
};

/** Fetches the JSON at `path` under a base URL. @throws Error on any failure. */
export const getJson = async (base: string, path: string, signal: AbortSignal): Promise<unknown> =>
  parseJsonResponse(await request(joinUrl(base, path), {}, signal));
