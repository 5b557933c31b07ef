import { elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';

/** Logs a failure that the guard survives. `action` is a phrase such as "Writing the report". */
export type LogFailure = (action: string, error: unknown) => void;

const repeatAfterMs = 60_000;

const describeError = (error: unknown): string =>
  error instanceof Error && error.cause instanceof Error
    ? `${String(error)} (${String(error.cause)})`
    : String(error);

/** Logs each action at most once a minute, because the loops retry several times a second. */
export const createFailureLog = (
  clock: Pick<Clock, 'steadyMs'>,
  log: (message: string) => void,
): LogFailure => {
  const loggedMs = new Map<string, SteadyMs>();
  return (action, error) => {
    const nowMs = clock.steadyMs();
    const lastMs = loggedMs.get(action);
    if (lastMs !== undefined && elapsedMs(lastMs, nowMs) < repeatAfterMs) return;
    loggedMs.set(action, nowMs);
    log(`${action} failed: ${describeError(error)}`);
  };
};
