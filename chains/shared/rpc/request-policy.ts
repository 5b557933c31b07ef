import { logFailure } from '../../../adapters/os/failure-log.ts';
import { defaultTimeoutMs } from '../../../core/config/vantage.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { HttpRequest } from './http.ts';

/** How long a request to a vantage may take, and when it is sent again. All requests only read. */

type Response = Awaited<ReturnType<HttpRequest>>;
type Attempt = (timeoutMs: number) => Promise<Response>;

/** Called once for each endpoint. @param configuredMs the vantage's own `timeoutMs`. */
export type RequestPolicy = (
  clock: Clock,
  configuredMs: number | undefined,
) => (attempt: Attempt, signal: AbortSignal) => Promise<Response>;

const longTimeoutMs = 10_000;
const retryDelayMs = durationMs(250);
/** How long one slow response keeps the long timeout in force. */
const slowForMs = 10 * 60_000;
/** After this many timeouts in a row, an endpoint is down rather than slow. */
const maxTimeouts = 2;

export const isTimeout = (error: unknown): boolean =>
  error instanceof Error && error.name === 'TimeoutError';

const isReset = (error: unknown): boolean =>
  ['ECONNRESET', 'EPIPE', 'EAI_AGAIN'].includes(String((error as NodeJS.ErrnoException).code));

/** A proxy did not reach its node. Clients use 500 for errors that a retry does not cure. */
export const isGatewayError = (status: number): boolean => [502, 503, 504].includes(status);

interface RetryRule {
  readonly attempts: number;
  /** No attempt starts later than this after the first. */
  readonly withinMs: number;
  readonly isTransient: (status: number) => boolean;
}

/** A watcher asks again in its next round, so it repeats only what failed at once. */
const quickRetry: RetryRule = { attempts: 2, withinMs: 400, isTransient: isGatewayError };

const retry = async (
  send: () => Promise<Response>,
  { attempts, withinMs, isTransient }: RetryRule,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<Response> => {
  const startedMs = clock.monotonicMs();
  const isOver = (): boolean =>
    signal.aborted || elapsedMs(startedMs, clock.monotonicMs()) > withinMs;
  for (let attempt = 1; attempt < attempts; attempt += 1) {
    try {
      const response = await send();
      if (!isTransient(response.status) || isOver()) return response;
    } catch (error) {
      if (!(isTimeout(error) || isReset(error)) || isOver()) throw error;
      logFailure('A request to a vantage', error);
    }
    await clock.sleep(retryDelayMs, signal);
  }
  return send();
};

/** For everything that a failover waits for. */
export const failoverPolicy: RequestPolicy =
  (_clock, timeoutMs = defaultTimeoutMs) =>
  (attempt) =>
    attempt(timeoutMs);

/** For commands that work on the stack. They accept no slower vantage than a failover does. */
export const commandPolicy: RequestPolicy =
  (clock, timeoutMs = defaultTimeoutMs) =>
  (attempt, signal) =>
    retry(() => attempt(timeoutMs), quickRetry, { clock, signal });

export const healthPolicy: RequestPolicy = (clock, timeoutMs = longTimeoutMs) =>
  commandPolicy(clock, timeoutMs);

/** For finding a validator, where one failed request would end the command. */
export const lookupPolicy: RequestPolicy = (clock, timeoutMs = longTimeoutMs) => {
  const rule: RetryRule = {
    attempts: 3,
    withinMs: 2 * timeoutMs,
    isTransient: (status) => status === 429 || isGatewayError(status),
  };
  return (attempt, signal) => retry(() => attempt(timeoutMs), rule, { clock, signal });
};

/**
 * Gives the long timeout only to an endpoint that is new or known to be slow. After a timeout, the
 * request is repeated in the background to tell a slow endpoint from one that hangs.
 */
class AdaptiveTimeout {
  readonly #clock: Clock;
  #isNew = true;
  #isMeasuring = false;
  #lastSlowMs: MonotonicMs | null = null;
  #timeouts = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async send(attempt: Attempt): Promise<Response> {
    if (this.#isNew || this.#isSlow()) return this.#measure(attempt);
    try {
      return await attempt(defaultTimeoutMs);
    } catch (error) {
      if (isTimeout(error) && !this.#isMeasuring) void this.#measureInBackground(attempt);
      throw error;
    }
  }

  #isSlow(): boolean {
    if (this.#lastSlowMs === null || this.#timeouts >= maxTimeouts) return false;
    return elapsedMs(this.#lastSlowMs, this.#clock.monotonicMs()) < slowForMs;
  }

  async #measure(attempt: Attempt): Promise<Response> {
    const startedMs = this.#clock.monotonicMs();
    try {
      const response = await attempt(longTimeoutMs);
      const nowMs = this.#clock.monotonicMs();
      // A proxy that gives up on its node after some seconds is not worth waiting for.
      if (isGatewayError(response.status)) return response;
      if (elapsedMs(startedMs, nowMs) > defaultTimeoutMs / 2) this.#lastSlowMs = nowMs;
      this.#timeouts = 0;
      return response;
    } catch (error) {
      if (isTimeout(error)) this.#timeouts += 1;
      throw error;
    } finally {
      this.#isNew = false;
    }
  }

  async #measureInBackground(attempt: Attempt): Promise<void> {
    this.#isMeasuring = true;
    // The caller has already reported this request as failed.
    await Promise.allSettled([this.#measure(attempt)]);
    this.#isMeasuring = false;
  }
}

/** For the probes of a validator without nodes. Its alerts wait for every vantage. */
export const monitoringPolicy: RequestPolicy = (clock, configuredMs) => {
  if (configuredMs !== undefined) return commandPolicy(clock, configuredMs);
  const timeout = new AdaptiveTimeout(clock);
  return (attempt, signal) => retry(() => timeout.send(attempt), quickRetry, { clock, signal });
};
