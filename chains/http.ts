import { durationMs, type DurationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { readBodyText } from '../adapters/os/reply.ts';
import { FairLimiter } from '../adapters/os/fair-limiter.ts';

/**
 * HTTP requests to a chain's endpoint: limited in time, size and concurrency, and without
 * redirects. Responses are untrusted, so callers must parse them.
 */

const requestMs = durationMs(2_000);
const maxBodyBytes = 2_000_000;
/**
 * Limits concurrent requests, per endpoint and in total. Each uses a connection, and Lambda allows
 * 1,024 file descriptors.
 */
const limiter = new FairLimiter({ each: 8, all: 256 });

export interface HttpLimits {
  readonly requestMs: DurationMs;
  readonly maxBytes: number;
}

/** Appends a path to a base URL, which may have a path of its own. */
export const joinUrl = (base: string, path: string): URL =>
  new URL(path.replace(/^\//, ''), base.endsWith('/') ? base : `${base}/`);

const reasons: readonly (readonly [RegExp, string])[] = [
  [/^(ENOTFOUND|EAI_AGAIN)$/, 'its name does not resolve'],
  [/^ECONNREFUSED$/, 'nothing listens on its port'],
  [/CERT|^UNABLE_TO_VERIFY/, 'its certificate is not trusted'],
  [/^ERR_SSL/, 'its port does not speak this TLS'],
];

/**
 * `fetch` reports "fetch failed" for every cause. Only the cause's code is added, because a URL may
 * contain a token.
 */
const withReason = (error: unknown): unknown => {
  const code: unknown = (error as { cause?: { code?: unknown } } | undefined)?.cause?.code;
  if (!(error instanceof TypeError) || typeof code !== 'string') return error;
  const reason = reasons.find(([pattern]) => pattern.test(code))?.[1] ?? 'the connection failed';
  return new Error(`${reason} (${code})`, { cause: error });
};

export type HttpRequest = (
  url: URL,
  options: { readonly body?: unknown; readonly limits?: HttpLimits },
  signal: AbortSignal,
) => Promise<{ status: number; text: string }>;

/**
 * Sends a GET, or a POST with `body` as JSON. The timeout starts when the request leaves the queue.
 * @throws Error if no complete response arrives.
 */
export const request: HttpRequest = async (url, options, signal) => {
  const limits = options.limits ?? { requestMs, maxBytes: maxBodyBytes };
  const release = await limiter.acquire(url.origin);
  try {
    const response = await fetch(url, {
      signal: AbortSignal.any([signal, systemClock.timeout(limits.requestMs)]),
      redirect: 'error',
      headers: {
        accept: 'application/json',
        ...(options.body === undefined ? {} : { 'content-type': 'application/json' }),
      },
      ...(options.body === undefined ? {} : { method: 'POST', body: JSON.stringify(options.body) }),
    });
    if (response.ok) {
      return { status: response.status, text: await readBodyText(response, limits.maxBytes) };
    }
    await response.body?.cancel();
    return { status: response.status, text: '' };
  } catch (error) {
    throw withReason(error);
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
  return JSON.parse(text) as unknown;
};

/** Fetches the JSON at `path` under a base URL. @throws Error on any failure. */
export const getJson = async (base: string, path: string, signal: AbortSignal): Promise<unknown> =>
  parseJsonResponse(await request(joinUrl(base, path), {}, signal));
