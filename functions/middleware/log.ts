import { Logger } from '@aws-lambda-powertools/logger';
import { systemClock } from '../../adapters/os/clock.ts';
import { setFailureLog, throttleFailures } from '../../adapters/os/failure-log.ts';

export const logger = new Logger();

/** Writes the failures that this process survives to the function's log, as warnings. */
export const enableFailureLog = (): void => {
  setFailureLog(
    throttleFailures(systemClock, ({ action, ...details }) => {
      logger.warn(`${action} failed`, details);
    }),
  );
};
