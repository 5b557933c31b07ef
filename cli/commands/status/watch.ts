import { BatonError } from '../../../core/errors.ts';
import { durationMs, formatUtc } from '../../../core/safety/time.ts';
import type { Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import { status } from './status.ts';
import type { errorJson } from '../../io/json-fields.ts';
import type { statusJson } from './json.ts';

const pollMs = durationMs(2_000);
/** Half a day, so that a forgotten watch ends. */
const maxPolls = 21_600;

/**
 * An unreachable table is shown like any other status and does not end the watch, because the
 * operator may be watching for exactly that.
 */
const readStatus = async (
  context: Context,
  name: string | undefined,
  all: boolean,
): Promise<CommandResult<typeof statusJson | typeof errorJson>> => {
  try {
    return await status(context, name, all);
  } catch (error) {
    if (!(error instanceof BatonError) || error.code !== 'LeaseUnreachable') throw error;
    return {
      lines: [`${error.code}: ${error.message}`],
      json: { error: error.toJSON() },
      exitCode: exitCodes.unreachable,
    };
  }
};

/**
 * `baton status --watch`: refreshes until it is interrupted or reaches the limit. The exit code is
 * that of the last refresh.
 */
export const watchStatus = async (
  context: Context,
  name: string | undefined,
  all = false,
): Promise<CommandResult<typeof statusJson>> => {
  const { clock, output } = context;
  const interrupted = context.interrupted();
  for (let polls = 1; ; polls += 1) {
    const result = await readStatus(context, name, all);
    output.show(result, formatUtc(clock.epochMs()));
    if (polls < maxPolls) await clock.sleep(pollMs, interrupted).catch(() => undefined);
    if (polls >= maxPolls || interrupted.aborted) {
      const { exitCode = exitCodes.done } = result;
      return { lines: [`Looked ${polls} times.`], json: { looks: polls }, exitCode };
    }
  }
};
