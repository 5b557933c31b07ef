import { buildSteps, listOperatorSteps } from '../../core/view/steps.ts';
import type { StepView } from '../../core/view/failover.ts';
import { parseValidatorFromExecution } from '../../core/failover/execution-names.ts';
import { parseWith } from '../../core/parse.ts';
import { executionName } from '../../core/safety/ids.ts';
import { formatUtc } from '../../core/safety/time.ts';
import { formatEnding, findEnding } from '../../core/view/signing-status.ts';
import type { Context } from '../shared/context.ts';
import type { CommandResult } from '../shared/output.ts';
import { formatPreconditions, findPreconditions } from './preconditions.ts';

export { buildSteps, type StepView };

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

export const formatStep = (step: StepView): string =>
  `  +${formatSeconds(step.startedMs).padStart(8)}  ${step.state.padEnd(18)} ${step.sentence}${step.tookMs >= 100 ? `  (${formatSeconds(step.tookMs)})` : ''}`;

/**
 * `baton explain`: shows what an execution did and why, with the message that each state returned.
 */
export const explain = async (
  context: Context,
  name: string,
): Promise<CommandResult<'explain'>> => {
  const execution = parseWith(executionName, name, { what: 'EXECUTION', code: 'InputInvalid' });
  const described = await context.workflow.describe(execution);
  const events = await context.workflow.history(execution);
  const steps = buildSteps(events);
  const preconditions = findPreconditions(events);
  const end =
    described.status === 'RUNNING'
      ? 'It is still running.'
      : `It ended ${described.status}${described.error === undefined ? '' : ` with ${described.error}`}.`;
  const message = described.cause ?? described.sentence;
  const at = described.stoppedMs === undefined ? '' : ` at ${formatUtc(described.stoppedMs)}`;
  return {
    lines: [
      `${execution}`,
      ...listOperatorSteps(events).map(formatStep),
      ...(preconditions ? ['What Assess looked at:', ...formatPreconditions(preconditions)] : []),
      end,
      ...(message ? [`It said${at}:`, ...formatEnding(findEnding(described, events))] : []),
      `How things stand now: baton status ${parseValidatorFromExecution(execution)}`,
    ],
    json: {
      execution,
      status: described.status,
      error: described.error ?? null,
      cause: described.cause ?? null,
      steps,
      gates: preconditions,
    },
  };
};
