import { stepsOf, forPeople } from '../../core/view/steps.ts';
import type { ShownStep } from '../../core/view/failover.ts';
import { validatorOf } from '../../core/failover/execution-names.ts';
import { parseWith } from '../../core/parse.ts';
import { executionName } from '../../core/safety/ids.ts';
import { utcOf } from '../../core/safety/time.ts';
import { endingIn, endingLines } from '../../core/view/standing.ts';
import type { Context } from '../context.ts';
import type { CommandResult } from '../output.ts';
import { preconditionLines, preconditionsIn } from './explain-preconditions.ts';

export { stepsOf, type ShownStep };

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

export const stepLine = (step: ShownStep): string =>
  `  +${seconds(step.startedMs).padStart(8)}  ${step.state.padEnd(18)} ${step.sentence}${step.tookMs >= 100 ? `  (${seconds(step.tookMs)})` : ''}`;

/** What an execution did and why, state by state, in the sentences that each step gave. */
export const explain = async (
  context: Context,
  name: string,
): Promise<CommandResult<'explain'>> => {
  const execution = parseWith(executionName, name, { what: 'EXECUTION', code: 'InputInvalid' });
  const described = await context.workflow.describe(execution);
  const events = await context.workflow.history(execution);
  const steps = stepsOf(events);
  const gates = preconditionsIn(events);
  const end =
    described.status === 'RUNNING'
      ? 'It is still running.'
      : `It ended ${described.status}${described.error === undefined ? '' : ` with ${described.error}`}.`;
  const said = described.cause ?? described.sentence;
  const at = described.stoppedMs === undefined ? '' : ` at ${utcOf(described.stoppedMs)}`;
  return {
    lines: [
      `${execution}`,
      ...forPeople(steps).map(stepLine),
      ...(gates ? ['What Assess looked at:', ...preconditionLines(gates)] : []),
      end,
      ...(said ? [`It said${at}:`, ...endingLines(endingIn(said))] : []),
      `How things stand now: baton status ${validatorOf(execution)}`,
    ],
    json: {
      execution,
      status: described.status,
      error: described.error ?? null,
      cause: described.cause ?? null,
      steps,
      gates,
    },
  };
};
