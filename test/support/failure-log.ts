import { onTestFinished } from 'vitest';
import { setFailureLog, type Failure } from '../../adapters/os/failure-log.ts';

/** Collects what `logFailure` logs until the current test ends. */
export const captureFailures = (): Failure[] => {
  const failures: Failure[] = [];
  setFailureLog((failure) => failures.push(failure));
  onTestFinished(() => {
    setFailureLog(undefined);
  });
  return failures;
};
