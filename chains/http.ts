import { durationMs, type DurationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { textOf } from '../adapters/os/reply.ts';
import { Turns } from '../adapters/os/turns.ts';

/**
 * Asking a chain's endpoint: bounded in time, size and number, no redirects. What comes back is
 * never trusted: callers parse it.
 */

const requestMs = durationMs(2_000);
const maxBodyBytes = 2_000_000;
/**
 * Requests under way, each with a connection: to one endpoint, and to all. Lambda gives a function
 * 1,024 file descriptors.
 */
const turns = new Turns({ each: 8, all: 256 });

export interface HttpLimits {
  readonly requestMs: DurationMs;
  readonly maxBytes: number;
}

/** A path of a base URL, which may have a path itself. */
export const pathOf = (base: string, path: string): URL =>
  new URL(path.replace(/^\//, ''), base.endsWith('/') ? base : `${base}/`);

const reasons: readonly (readonly [RegExp, string])[] = [
  [/^(ENOTFOUND|EAI_AGAIN)$/, 'its name does not resolve'],
  [/^ECONNREFUSED$/, 'nothing listens on its port'],
  [/CERT|^UNABLE_TO_VERIFY/, 'its certificate is not trusted'],
  [/^ERR_SSL/, 'its port does not speak this TLS'],
];

/**
 * `fetch` says "fetch failed" for every cause. Only the cause's code is shown, because a URL may
 * hold a token.
 */
const withReason = (error: unknown): unknown => {
  const code: unknown = (error as { cause?: { code?: unknown } } | undefined)?.cause?.code;
  if (!(error instanceof TypeError) || typeof code !== 'string') return error;
  const reason = reasons.find(([pattern]) => pattern.test(code))?.[1] ?? 'the connection failed';
  return new Error(`${reason} (${code})`, { cause: error });
};

/**
 * One request: GET, or POST of `body` as JSON. Its time begins with its turn.
 * @throws Error when there is no whole answer.
 */
export const request = async (
  url: URL,
  of: { readonly body?: unknown; readonly limits?: HttpLimits },
  signal: AbortSignal,
): Promise<{ status: number; text: string }> => {
  const limits = of.limits ?? { requestMs, maxBytes: maxBodyBytes };
  const done = await turns.take(url.origin);
  try {
    const response = await fetch(url, {
      signal: AbortSignal.any([signal, systemClock.timeout(limits.requestMs)]),
      redirect: 'error',
      headers: {
        accept: 'application/json',
        ...(of.body === undefined ? {} : { 'content-type': 'application/json' }),
      },
      ...(of.body === undefined ? {} : { method: 'POST', body: JSON.stringify(of.body) }),
    });
    if (response.ok) {
      return { status: response.status, text: await textOf(response, limits.maxBytes) };
    }
    await response.body?.cancel();
    return { status: response.status, text: '' };
  } catch (error) {
    throw withReason(error);
  } finally {
    done();
  }
};

/** The JSON of an answer. @throws Error when it is no success. */
export const jsonOf = ({
  status,
  text,
}: {
  readonly status: number;
  readonly text: string;
}): unknown => {
  if (status < 200 || status > 299) throw new Error(`HTTP ${status}`);
  return JSON.parse(text) as unknown;
};

/** The JSON at `path` of a base URL. @throws Error on trouble of any kind. */
export const getJson = async (base: string, path: string, signal: AbortSignal): Promise<unknown> =>
  jsonOf(await request(pathOf(base, path), {}, signal));
