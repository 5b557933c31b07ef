import { BatonError } from '../../core/errors.ts';
import { type Clock, type DurationMs, elapsedMs } from '../../core/safety/time.ts';
import { logFailure } from '../os/failure-log.ts';

/**
 * Waiting for AWS. A request that is throttled, times out or meets a server error says nothing
 * about what is awaited, so the wait goes on. A refusal ends it at once.
 */

const refusalPattern =
  /AccessDenied|Unauthorized|AuthFailure|ExpiredToken|InvalidClientTokenId|UnrecognizedClient|CredentialsProvider|^Validation(Error|Exception)$/;

/** Whether repeating the request cannot help: AWS refused it, or Baton rejected the response. */
export const isRefusal = (error: unknown): boolean => {
  if (!(error instanceof Error)) return false;
  if (refusalPattern.test(error.name)) return true;
  if (error.cause !== undefined) return isRefusal(error.cause);
  return error instanceof BatonError && error.reason !== 'ServiceUnreachable';
};

export interface Wait {
  readonly clock: Clock;
  readonly limitMs: number;
  readonly everyMs: DurationMs;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Repeats a request until it succeeds.
 * @throws the last failure, once the time is up or `isFinal` holds.
 */
export const retry = async <T>(
  { clock, limitMs, everyMs, signal }: Wait,
  request: () => Promise<T>,
  isFinal: (error: unknown) => boolean = isRefusal,
): Promise<T> => {
  const startedMs = clock.monotonicMs();
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (isFinal(error) || elapsedMs(startedMs, clock.monotonicMs()) >= limitMs) throw error;
      logFailure('A request that will be repeated', error);
    }
    await clock.sleep(everyMs, signal);
  }
};

/**
 * Reads until `isDone` holds or the time is up.
 * @returns the last value.
 * @throws a refusal, or the failure of the last read.
 */
export const poll = async <T>(
  wait: Wait,
  read: () => Promise<T>,
  isDone: (value: T) => boolean,
): Promise<T> => {
  const { clock, limitMs, everyMs, signal } = wait;
  const startedMs = clock.monotonicMs();
  const getLeftMs = (): number => limitMs - elapsedMs(startedMs, clock.monotonicMs());
  for (;;) {
    const value = await retry({ ...wait, limitMs: getLeftMs() }, read);
    if (isDone(value) || getLeftMs() <= 0) return value;
    await clock.sleep(everyMs, signal);
  }
};
