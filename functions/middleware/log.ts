import { Logger } from '@aws-lambda-powertools/logger';
import { systemClock } from '../../adapters/os/clock.ts';
import { createFailureLog, setFailureLog } from '../../adapters/os/failure-log.ts';
import type { LogFailure } from '../../core/errors.ts';

export const logger = new Logger();

const adapterLog = createFailureLog(systemClock, (message) => {
  logger.warn(message);
});

/** Sends the failures that chains and adapters survive to this function's log. */
export const enableAdapterLog = (): void => {
  setFailureLog(adapterLog);
};

const describe = (error: unknown): string =>
  error instanceof Error ? `${error.name}: ${error.message}` : String(error);

/** Logs names and messages only: the other properties of an SDK error may hold its request. */
export const logFailure: LogFailure = (message, error) => {
  const cause = error instanceof Error ? error.cause : undefined;
  logger.warn(message, {
    error: describe(error),
    ...(cause !== undefined && { cause: describe(cause) }),
  });
};

/** A rejection handler that logs the failure and continues with `fallback`. */
export const logAndReturn =
  <T>(fallback: T, message: string) =>
  (error: unknown): T => {
    logFailure(message, error);
    return fallback;
  };
