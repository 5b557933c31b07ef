import { BatonError } from '../../core/errors.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Context } from '../shared/context.ts';

/**
 * The steps of `baton node` and `baton upgrade`. Each detects what is already done, so no state is
 * kept between runs.
 */

export const rerunHint = 'Then run the same command again: it continues from here.';

export const setupFailed = (message: string, fix: string): BatonError =>
  new BatonError('SetupFailed', message, { fix: `${fix} ${rerunHint}` });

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
    if (cause instanceof BatonError) throw cause;
    const { name: kind, message } = cause as Error;
    const fix = /AccessDenied|Unauthorized/.test(kind)
      ? 'Use an administrator of that account.'
      : 'Mend that.';
    throw new BatonError('SetupFailed', `${name}: ${message || kind}`, {
      cause,
      fix: `${fix} ${rerunHint}`,
    });
  }
};

const pollMs = durationMs(1_000);

/** Polls until `isDone` or the time is up. @returns the last value. */
export const pollUntil = async <T>(
  { clock }: Pick<Context, 'clock'>,
  limitMs: number,
  read: () => Promise<T>,
  isDone: (value: T) => boolean,
): Promise<T> => {
  const startedMs = clock.monotonicMs();
  for (;;) {
    const value = await read();
    if (isDone(value) || elapsedMs(startedMs, clock.monotonicMs()) >= limitMs) return value;
    await clock.sleep(pollMs);
  }
};
