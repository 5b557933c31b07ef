import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';

/** Logs a failure that the caller survives. `action` is a phrase such as "Writing the report". */
export type LogFailure = (action: string, error: unknown) => void;

const repeatAfterMs = 60_000;
const maxErrorLength = 300;

const describeError = (error: unknown): string =>
  error instanceof Error && error.cause instanceof Error
    ? `${String(error)} (${String(error.cause)})`
    : String(error);

/** Logs each action at most once a minute, because the loops retry several times a second. */
export const createFailureLog = (
  clock: Pick<Clock, 'monotonicMs'>,
  log: (message: string) => void,
): LogFailure => {
  const loggedMs = new Map<string, MonotonicMs>();
  return (action, error) => {
    const nowMs = clock.monotonicMs();
    const lastMs = loggedMs.get(action);
    if (lastMs !== undefined && elapsedMs(lastMs, nowMs) < repeatAfterMs) return;
    loggedMs.set(action, nowMs);
    log(`${action} failed: ${describeError(error)}`);
  };
};

let processLog: LogFailure | undefined;

/**
 * Sets where `logFailure` writes. The guard, the Lambda functions and the local cloud call this.
 * The CLI does so only with `--verbose`.
 */
export const setFailureLog = (log: LogFailure | undefined): void => {
  processLog = log;
};

/**
 * Logs a failure in a chain or adapter. URLs and the error's cause are left out, because an
 * endpoint's URL may contain a token.
 */
export const logFailure: LogFailure = (action, error) => {
  processLog?.(
    action,
    String(error)
      .replaceAll(/https?:\/\/\S+/g, '<url>')
      .slice(0, maxErrorLength),
  );
};

/** For `catch` on a promise: logs the failure, and continues with `fallback`. */
export const logAndReturn =
  <const T>(action: string, fallback: T) =>
  (error: unknown): T => {
    logFailure(action, error);
    return fallback;
  };

/** For a file that need not exist. */
export const logUnlessMissing: LogFailure = (action, error) => {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') logFailure(action, error);
};
