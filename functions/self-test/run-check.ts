import { logFailure } from '../../adapters/os/failure-log.ts';
import { elapsedMs, type Clock } from '../../core/safety/time.ts';
import type { CheckOutcome, SelfTestCheck } from '../../core/self-test/check.ts';
import { explainError } from '../../core/self-test/explain-error.ts';

/** Names and times a check. An error becomes a failed check, so that the other checks still run. */
export const runCheck = async (
  name: string,
  clock: Pick<Clock, 'monotonicMs'>,
  check: () => Promise<CheckOutcome>,
): Promise<SelfTestCheck> => {
  const startedMs = clock.monotonicMs();
  const outcome = await check().catch((error: unknown) => {
    logFailure(`The check ${name}`, error);
    return explainError(error);
  });
  return { name, ...outcome, durationMs: Math.round(elapsedMs(startedMs, clock.monotonicMs())) };
};
