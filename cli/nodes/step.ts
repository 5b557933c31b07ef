import { BatonError } from '../../core/errors.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Context } from '../context.ts';

/**
 * Steps of `baton node` and `baton upgrade`. Each finds out what is done already, so nothing is
 * remembered between runs.
 */

export const again = 'Then run the same command again: it continues from here.';

export const failed = (message: string, fix: string): BatonError =>
  new BatonError('SetupFailed', message, { fix: `${fix} ${again}` });

/** Shows the step, and names it in what AWS throws. */
export const step = async <T>(
  { output }: Pick<Context, 'output'>,
  name: string,
  act: () => Promise<T>,
): Promise<T> => {
  output.progress(name);
  try {
    return await act();
  } catch (cause) {
    if (cause instanceof BatonError) throw cause;
    const { name: kind, message } = cause as Error;
    const fix = /AccessDenied|Unauthorized/.test(kind)
      ? 'Use an administrator of that account.'
      : 'Mend that.';
    throw new BatonError('SetupFailed', `${name}: ${message || kind}`, {
      cause,
      fix: `${fix} ${again}`,
    });
  }
};

const pollMs = durationMs(1_000);

/** Looks until it is content or the time is over. @returns the last look. */
export const poll = async <T>(
  { clock }: Pick<Context, 'clock'>,
  limitMs: number,
  look: () => Promise<T>,
  isContent: (seen: T) => boolean,
): Promise<T> => {
  const startedMs = clock.steadyMs();
  for (;;) {
    const seen = await look();
    if (isContent(seen) || elapsedMs(startedMs, clock.steadyMs()) >= limitMs) return seen;
    await clock.sleep(pollMs);
  }
};
