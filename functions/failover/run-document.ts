import type { CommandResult } from '../../adapters/aws/ssm-command.ts';
import { durationMs, elapsedMs, type Clock } from '../../core/safety/time.ts';

/** Sends a document until it has done its work, within the time of one invocation. */

export interface UntilDone {
  readonly clock: Clock;
  /**
   * Sends the command of this attempt, from 0, or finds it sent; each needs a nonce of its own.
   * @returns its id.
   */
  readonly send: (attempt: number) => Promise<string>;
  readonly result: (commandId: string) => Promise<CommandResult>;
  /** True when another try would end in the same way. */
  readonly isFinal?: (result: CommandResult) => boolean;
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

const mostTries = 3;
const pollMs = durationMs(500);
/** Before the second try; twice that before the third. */
const againMs = 3_000;

/** The result of the last try. `pending` when the time is over. */
export const untilDone = async (of: UntilDone): Promise<CommandResult> => {
  const { clock, signal, limitMs } = of;
  const startedMs = clock.steadyMs();
  const leftMs = (): number => limitMs - elapsedMs(startedMs, clock.steadyMs());
  for (let attempt = 0; ; attempt += 1) {
    const commandId = await of.send(attempt);
    let result = await of.result(commandId);
    while (result.outcome === 'pending' && leftMs() > 0) {
      await clock.sleep(pollMs, signal);
      result = await of.result(commandId);
    }
    const pauseMs = againMs * (attempt + 1);
    if (result.outcome === 'done' || result.outcome === 'pending') return result;
    if (attempt + 1 >= mostTries || of.isFinal?.(result) === true || leftMs() <= pauseMs) {
      return result;
    }
    await clock.sleep(durationMs(pauseMs), signal);
  }
};
