import { parseFailureMessage } from '../failover/failure-cause.ts';
import { endWithPeriod } from '../format.ts';

/** Formats shares and failures for display. */

/** @param share from 0 to 1. Rounded down, so that only a whole shows as 100 %. */
export const formatPercent = (share: number, digits = 0): string =>
  `${Math.floor(share * 10 ** (2 + digits) + 1e-9) / 10 ** digits} %`;

/**
 * Explains why a state failed. Step Functions reports a function's error as JSON, its own errors as
 * text, and a timeout without any cause.
 */
export const describeStateFailure = (state: string, error: string, cause = ''): string => {
  if (error === 'States.Timeout') {
    return state.startsWith('Request') ? 'Nobody answered in time.' : `${state} timed out.`;
  }
  const message = parseFailureMessage(cause);
  return endWithPeriod(`${error}: ${message || `${state} failed and gave no reason`}`);
};
