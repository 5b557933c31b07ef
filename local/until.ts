import { BatonError } from '../core/errors.ts';
import { durationMs, elapsedMs, type Clock } from '../core/safety/time.ts';

const pollMs = durationMs(50);

/**
 * Polls until there is a result.
 * @throws BatonError DrillFailed on timeout.
 */
export const until = async <T>(
  clock: Clock,
  limitMs: number,
  description: string,
  poll: () => Promise<T | null | undefined | false>,
): Promise<T> => {
  const startedMs = clock.monotonicMs();
  let lastError: unknown;
  while (elapsedMs(startedMs, clock.monotonicMs()) < limitMs) {
    // A failed poll counts as no result. The last error is reported on timeout.
    const result = await poll().catch((error: unknown) => {
      lastError = error;
      return null;
    });
    if (result !== null && result !== undefined && result !== false) return result;
    await clock.sleep(pollMs);
  }
  throw new BatonError(
    'DrillFailed',
    `${description} did not happen within ${limitMs / 1_000} s${lastError instanceof Error ? ` (${lastError.message})` : ''}`,
    {
      cause: lastError,
      fix: 'Run the drill again with --keep and read the logs in its folder.',
    },
  );
};
