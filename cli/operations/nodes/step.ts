import { findRefusal, poll } from '../../../adapters/aws/poll.ts';
import { BatonError } from '../../../core/errors.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Context } from '../context.ts';

/**
 * The steps of `baton node` and `baton upgrade`. Each detects what is already done, so no state is
 * kept between runs.
 */

export const rerunHint = 'Then run the same command again: it continues from here.';

export const renewCredentials =
  'Renew your AWS credentials, and check them with: aws sts get-caller-identity.';

export const setupFailed = (message: string, fix: string): BatonError =>
  new BatonError('SetupFailed', message, { fix: `${fix} ${rerunHint}` });

/** The name and message of an error from AWS or the network. */
export const describeFailure = (error: unknown): string => {
  const { name, message } = error as Error;
  return [name === 'Error' ? '' : name, message].filter(Boolean).join(': ');
};

const suggestFix = (error: unknown): string => {
  const { name, code, $fault } = error as Error & { code?: string; $fault?: string };
  const refusal = findRefusal(error);
  if (refusal === 'permission') return 'Use an administrator of that account.';
  if (/Throttl|RequestLimitExceeded|SlowDown/.test(name) || $fault === 'server') {
    return 'AWS is limiting or failing requests, so wait a few minutes.';
  }
  if (refusal === 'credentials') return renewCredentials;
  if (name === 'TimeoutError' || /^E(CONN|TIMEDOUT|NOTFOUND|AI_|NET|HOST|PIPE)/.test(code ?? '')) {
    return 'Check that this machine reaches AWS, and set https_proxy if it needs a proxy.';
  }
  return 'Fix the cause shown above. With --verbose, Baton prints every failed request.';
};

/** Adds the step's name and a next step to an error from AWS. */
export const toStepError = (step: string, cause: unknown): BatonError => {
  if (cause instanceof BatonError) return cause;
  return new BatonError('SetupFailed', `${step}: ${describeFailure(cause)}`, {
    cause,
    fix: `${suggestFix(cause)} ${rerunHint}`,
  });
};

/** Prints the step's name, and adds it to any error from AWS. */
export const runStep = async <T>(
  { output }: Pick<Context, 'output'>,
  name: string,
  action: () => Promise<T>,
): Promise<T> => {
  output.progress(name);
  try {
    return await action();
  } catch (cause) {
    throw toStepError(name, cause);
  }
};

const everyMs = durationMs(1_000);

/**
 * Polls until `isDone` or the time is up. A failed read counts as not done.
 * @returns the last value.
 * @throws a refusal, or the failure of the last read.
 */
export const pollUntil = <T>(
  { clock }: Pick<Context, 'clock'>,
  limitMs: number,
  read: () => Promise<T>,
  isDone: (value: T) => boolean,
): Promise<T> => poll({ clock, limitMs, everyMs }, read, isDone);
