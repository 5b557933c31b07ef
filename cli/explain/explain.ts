import { buildSteps, listOperatorSteps } from '../../core/view/steps.ts';
import type { StepView } from '../../core/view/failover.ts';
import { parseValidatorFromExecution } from '../../core/failover/execution-names.ts';
import { BatonError } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';
import {
  executionName,
  validatorId,
  type ExecutionName,
  type ValidatorId,
} from '../../core/safety/ids.ts';
import { formatUtc } from '../../core/safety/time.ts';
import { formatEnding, findEnding } from '../../core/view/signing-status.ts';
import { requireConfig } from '../../functions/queries/validator.ts';
import type { Context } from '../shared/context.ts';
import type { CommandResult } from '../shared/output.ts';
import { formatPreconditions, findPreconditions } from './preconditions.ts';

export { buildSteps, type StepView };

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

export const formatStep = (step: StepView): string =>
  `  +${formatSeconds(step.startedMs).padStart(8)}  ${step.state.padEnd(18)} ${step.sentence}${step.tookMs >= 100 ? `  (${formatSeconds(step.tookMs)})` : ''}`;

/** @throws BatonError ValidatorUnknown, or InputInvalid if nothing has run for it. */
const findLastExecution = async (context: Context, validator: ValidatorId): Promise<string> => {
  await requireConfig(context, validator);
  const [attempt] = (await context.records.journal.readAttempts(validator)).toSorted(
    (a, b) => b.startedMs - a.startedMs,
  );
  if (attempt) return attempt.execution;
  // Earlier releases recorded only the moves that were completed.
  const [move] = (await context.records.readHistory(validator)).toSorted((a, b) => b.atMs - a.atMs);
  if (move) return move.execution;
  throw new BatonError('InputInvalid', `no failover of ${validator} has been tried yet`, {
    field: 'EXECUTION',
    fix: `To see what one would do now: baton explain policy ${validator}`,
  });
};

/** A validator stands for its last execution, unless an execution has that very name. */
const resolveExecution = async (context: Context, name: string): Promise<ExecutionName> => {
  const execution = parseWith(executionName, name, { what: 'EXECUTION', code: 'InputInvalid' });
  const validator = validatorId.safeParse(name).data;
  if (validator === undefined || (await context.workflow.find(execution))) return execution;
  return executionName.parse(await findLastExecution(context, validator));
};

/**
 * `baton explain`: shows what an execution did and why, with the message that each state returned.
 */
export const explain = async (
  context: Context,
  name: string,
): Promise<CommandResult<'explain'>> => {
  const execution = await resolveExecution(context, name);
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
