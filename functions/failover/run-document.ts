import { retry } from '../../adapters/aws/poll.ts';
import type { CommandResult } from '../../adapters/aws/fencing/ssm-command.ts';
import { durationMs, elapsedMs, type Clock } from '../../core/safety/time.ts';

/** Runs an SSM document with retries, within the time limit of one invocation. */

export interface RunDocumentOptions {
  readonly clock: Clock;
  /**
   * Sends the command for this attempt (counted from 0), or finds it if it was already sent. Each
   * attempt needs its own nonce.
   * @returns the command id.
   */
  readonly send: (attempt: number) => Promise<string>;
  readonly result: (commandId: string) => Promise<CommandResult>;
  /** True if a retry would have the same result. */
  readonly isFinal?: (result: CommandResult) => boolean;
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

const maxAttempts = 3;
const pollMs = durationMs(500);
/** The delay before the second attempt. It is doubled before the third. */
const retryDelayMs = 3_000;
/** How long a send that SSM throttles or drops is repeated. */
const sendLimitMs = 10_000;
const sendEveryMs = durationMs(2_000);

/** Returns the result of the last attempt, which is `pending` if time ran out. */
export const runDocument = async (options: RunDocumentOptions): Promise<CommandResult> => {
  const { clock, signal, limitMs } = options;
  const startedMs = clock.monotonicMs();
  const leftMs = (): number => limitMs - elapsedMs(startedMs, clock.monotonicMs());
  for (let attempt = 0; ; attempt += 1) {
    const commandId = await retry(
      { clock, signal, limitMs: Math.min(sendLimitMs, leftMs()), everyMs: sendEveryMs },
      () => options.send(attempt),
    );
    let result = await options.result(commandId);
    while (result.outcome === 'pending' && leftMs() > 0) {
      await clock.sleep(pollMs, signal);
      result = await options.result(commandId);
    }
    const pauseMs = retryDelayMs * (attempt + 1);
    if (result.outcome === 'done' || result.outcome === 'pending') return result;
    if (attempt + 1 >= maxAttempts || options.isFinal?.(result) === true || leftMs() <= pauseMs) {
      return result;
    }
    await clock.sleep(durationMs(pauseMs), signal);
  }
};
