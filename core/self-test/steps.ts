import * as z from 'zod';
import { tryParseJson } from '../parse.ts';
import {
  failed,
  passed,
  skipped,
  unknown,
  type CheckOutcome,
  type SelfTestCheck,
} from './check.ts';
import { fixPermission, fixUnknown } from './explain-error.ts';

/** Turns the history of a throwaway validator's execution into one check for each step. */

/** The parts of a history event that the checks need. */
export interface StepEvent {
  readonly type: string;
  readonly atMs: number;
  readonly state?: string;
  readonly output?: string;
  readonly error?: string;
  readonly cause?: string;
}

/** The last run of one state. */
interface StepRun {
  readonly state: string;
  readonly startedMs: number;
  endedMs: number;
  /** The error of its last try. */
  failure?: StepEvent | undefined;
  /** Undefined while it runs. */
  output?: string | undefined;
}

/** The error name with which a step reports that its role lacks a permission. */
export const stepDenied = 'AccessDenied';

const finalEvents = [
  'ExecutionSucceeded',
  'ExecutionFailed',
  'ExecutionTimedOut',
  'ExecutionAborted',
];

export const findEnd = (events: readonly StepEvent[]): StepEvent | undefined =>
  events.find(({ type }) => finalEvents.includes(type));

/** The states that run in the function of another. */
const functionOf: Readonly<Record<string, string>> = {
  CheckRelease: 'ReleaseKey',
  ReinstateIfAlive: 'Reinstate',
  Reassess: 'Assess',
};

const stepOutput = z.looseObject({
  sentence: z.string().optional(),
  state: z.string().optional(),
  code: z.string().optional(),
  next: z.string().nullish(),
});
const lambdaError = z.looseObject({ errorMessage: z.string() });

/** The reason code for each result of a step that is not the expected one. */
const unexpectedResults: Readonly<Record<string, string>> = {
  exhausted: 'NoProgress',
  quarantined: 'StillQuarantined',
};

/** Refusals that hold for every validator. They show nothing about the steps. */
const stackWideRefusals: Readonly<Record<string, CheckOutcome>> = {
  FleetFrozen: unknown(
    'FleetFrozen',
    'The fleet is frozen, so Baton moves no validator, not even a throwaway one.',
    'baton breaker',
  ),
  TableReplaced: unknown(
    'TableReplaced',
    'The table was restored. Baton then moves only validators that operators have adopted, which a throwaway one never is.',
    'Test a failover with baton switchover VALIDATOR instead.',
  ),
};

/** Slowness without an error shows no fault. */
export const outOfTime = (what: string): CheckOutcome =>
  unknown(
    'Timeout',
    `${what} had not finished when the self-test ran out of time.`,
    'Run baton doctor --self-test again. It is faster while the functions are warm.',
  );

const listRuns = (events: readonly StepEvent[]): StepRun[] => {
  const runs = new Map<string, StepRun>();
  let current: StepRun | undefined;
  for (const event of events) {
    if (event.type === 'TaskStateEntered' && event.state !== undefined) {
      // A step that is repeated after an error keeps its place in the order.
      const startedMs = runs.get(event.state)?.startedMs ?? event.atMs;
      current = { state: event.state, startedMs, endedMs: event.atMs };
      runs.set(event.state, current);
    }
    if (current === undefined) continue;
    current.endedMs = event.atMs;
    if (event.error !== undefined) current.failure = event;
    if (event.type === 'TaskSucceeded') current.failure = undefined;
    if (event.type === 'TaskStateExited') {
      current.output = event.output ?? '';
      current = undefined;
    }
  }
  return [...runs.values()];
};

const explainFailure = (state: string, { error = '', cause = '' }: StepEvent): CheckOutcome => {
  const refusal = stackWideRefusals[error];
  if (refusal) return refusal;
  const name = functionOf[state] ?? state;
  const detail = tryParseJson(lambdaError, cause)?.errorMessage ?? cause;
  if (error === stepDenied) {
    return failed('AccessDenied', `${name}Role lacks a permission. ${detail}`, fixPermission);
  }
  if (error === 'Lambda.TooManyRequestsException') {
    return failed(
      'Throttled',
      `Lambda throttled the function ${name}. ${detail}`,
      "Raise the account's quota of concurrent executions: docs/runbooks/FunctionThrottled.md",
    );
  }
  if (error.startsWith('Lambda.')) {
    return failed(
      'InvokeFailed',
      `FailoverRole could not invoke the function ${name}. ${error}: ${detail}`,
      `If it is not authorized: ${fixPermission}`,
    );
  }
  return failed(error, `${state} failed. ${detail}`, fixUnknown);
};

const explainRun = ({ state, failure, output }: StepRun): CheckOutcome => {
  if (failure) return explainFailure(state, failure);
  const result = tryParseJson(stepOutput, output);
  if (output === undefined || result?.state === 'pending') return outOfTime(state);
  const message = result?.sentence ?? `${state} finished.`;
  const reason = result?.code ?? unexpectedResults[result?.state ?? ''];
  if (reason === undefined) return passed(message);
  return stackWideRefusals[reason] ?? failed(reason, message, fixUnknown);
};

/**
 * One check for each expected step, and for each other step that failed. After the first step that
 * did not pass, only a missing permission counts as a failure of its own.
 * @param options.isAbandoned the caller stopped following for a reason that it reports itself.
 */
export const checkSteps = (
  events: readonly StepEvent[],
  options: { readonly expected: readonly string[]; readonly isAbandoned: boolean },
): SelfTestCheck[] => {
  const { expected, isAbandoned } = options;
  const checks = new Map<string, SelfTestCheck>();
  let hasStopped = false;
  for (const run of listRuns(events)) {
    const outcome = explainRun(run);
    const isConsequence = hasStopped || (isAbandoned && run.failure === undefined);
    const isReported =
      outcome.state === 'passed'
        ? expected.includes(run.state) && !hasStopped
        : !isConsequence || outcome.reason === 'AccessDenied';
    hasStopped ||= outcome.state !== 'passed';
    const durationMs = Math.max(0, Math.round(run.endedMs - run.startedMs));
    if (isReported) checks.set(run.state, { name: `step:${run.state}`, ...outcome, durationMs });
  }
  return [...new Set([...expected, ...checks.keys()])].map(
    (state) => checks.get(state) ?? notReached(`step:${state}`),
  );
};

export const notReached = (name: string): SelfTestCheck => ({
  name,
  ...skipped('NotReached', 'Not tested, because an earlier check did not pass.'),
  durationMs: 0,
});
