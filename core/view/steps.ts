import * as z from 'zod';
import { parseOutputMessage, type HistoryEvent } from '../failover/history.ts';
import { namedNode } from '../failover/plan.ts';
import { parsePlanNodes } from '../compat/legacy-text.ts';
import { tryParseJson } from '../parse.ts';
import { replaceIdsWithNames } from '../format.ts';
import { describeStateFailure } from './format.ts';
import type { StepAttempt, StepView } from './failover.ts';

/** What an execution did, from the events of its history. */

interface Step extends StepView {
  output: string | undefined;
  sentence: string;
  /** Its last try ended in an error. */
  threw: boolean;
}

const describeFailure = (state: string, { type, error = '', cause = '' }: HistoryEvent): string =>
  type === 'ExecutionFailed' ? `${error}: ${cause}` : describeStateFailure(state, error, cause);

/**
 * The states in the order in which they were entered, each with its message and duration. All times
 * come from Step Functions.
 * @param nowMs if given, the current state is included with its duration so far.
 */
const readSteps = (events: readonly HistoryEvent[], nowMs?: number): Step[] => {
  const steps: Step[] = [];
  let open: Omit<Step, 'tookMs'> | undefined;
  const firstMs = events[0]?.atMs ?? 0;
  const close = (atMs: number): void => {
    if (open) {
      steps.push({
        state: open.state,
        startedMs: open.startedMs - firstMs,
        tookMs: atMs - open.startedMs,
        sentence: open.sentence,
        output: open.output,
        threw: open.threw,
      });
    }
    open = undefined;
  };
  for (const event of events) {
    if (event.type.endsWith('StateEntered')) {
      close(event.atMs);
      open = {
        state: event.state ?? '?',
        startedMs: event.atMs,
        sentence: '',
        output: undefined,
        threw: false,
      };
      continue;
    }
    if (open) {
      open.output = event.output ?? open.output;
      // Step Functions retries a task within the same visit.
      open.threw = event.error !== undefined || (open.threw && !event.type.endsWith('Succeeded'));
      open.sentence =
        parseOutputMessage(event.output) ??
        (event.error === undefined ? open.sentence : describeFailure(open.state, event));
    }
    if (event.type.endsWith('StateExited') || event.type.startsWith('Execution')) {
      if (event.type !== 'ExecutionStarted') close(event.atMs);
    }
  }
  if (nowMs !== undefined && open) close(Math.max(nowMs, open.startedMs));
  return steps;
};

const waitStates: readonly string[] = ['AwaitWindow', 'AwaitQuiet', 'AwaitSync', 'Quarantine'];
const taskStates: readonly string[] = [
  'Assess',
  'RestartHolder',
  'CheckBeforeAsking',
  'RequestApproval',
  'CheckRelease',
  'TakeTerm',
  'Fence',
  'RequestCutApproval',
  'RequestAttestation',
  'ReleaseKey',
  'Reinstate',
  'ReinstateIfAlive',
  'Verify',
  'Reassess',
  'RejoinFirst',
  'Settle',
  'Rejoin',
];

const assessed = z.object({ nodes: z.array(namedNode) });
const outcome = z.object({
  state: z.string().optional(),
  decision: z.string().optional(),
  answer: z.string().optional(),
  /** Verify has seen the holder fail before its deadline. */
  failure: z.string().optional(),
});

/** Every state that the execution entered. */
export const buildSteps = (events: readonly HistoryEvent[]): StepView[] =>
  readSteps(events).map(({ output: _output, threw: _threw, ...step }) => step);

/** One visit to a state. `isPoll`: it found nothing yet, so the workflow enters the state again. */
interface Pass extends StepAttempt {
  readonly isPoll: boolean;
}

/**
 * Choice and end states are omitted, because they repeat earlier messages. Node ids are replaced
 * with the names from the plan.
 */
const readPasses = (events: readonly HistoryEvent[], nowMs?: number): Pass[] => {
  const steps = readSteps(events, nowMs);
  const nodes = steps
    .filter(({ state }) => state === 'Assess' || state === 'Reassess')
    .flatMap(
      ({ output, sentence }) => tryParseJson(assessed, output)?.nodes ?? parsePlanNodes(sentence),
    );
  const shown = steps.filter(
    ({ state }) => taskStates.includes(state) || waitStates.includes(state),
  );
  const hasWoken = (index: number): boolean =>
    tryParseJson(outcome, shown[index]?.output)?.state === 'woken';
  return (
    shown
      // A switchover visits CheckRelease and TakeTerm twice. Only a failure makes that worth showing.
      .filter(({ threw }, index) => threw || !(hasWoken(index) || hasWoken(index - 1)))
      .filter(({ threw, state }) => threw || state !== 'CheckBeforeAsking')
      .map(({ output, threw, ...step }): Pass => {
        // A Wait state passes on the output of the state before it.
        if (waitStates.includes(step.state)) {
          return { ...step, sentence: '', passes: 1, failed: false, isPoll: false };
        }
        const { state, decision, answer, failure } = tryParseJson(outcome, output) ?? {};
        return {
          ...step,
          sentence: replaceIdsWithNames({ config: { nodes } }, step.sentence),
          passes: 1,
          failed:
            threw ||
            failure !== undefined ||
            state === 'exhausted' ||
            state === 'quarantined' ||
            decision === 'refused' ||
            answer === 'denied',
          isPoll: state === 'pending' && !threw,
        };
      })
  );
};

interface StepOptions {
  /** If given, the current state is included with its duration so far. */
  readonly nowMs?: number | undefined;
}

/**
 * Each visit to a state that operators are shown. A later call returns the same entries first, so a
 * command can print the new ones.
 * @param options.pollGapMs omits a run of Fence or Verify that has no result yet, unless this much
 * time has passed since the previous entry.
 */
export const listOperatorSteps = (
  events: readonly HistoryEvent[],
  { nowMs, pollGapMs }: StepOptions & { readonly pollGapMs?: number } = {},
): StepAttempt[] => {
  const steps: StepAttempt[] = [];
  for (const { isPoll, ...step } of readPasses(events, nowMs)) {
    const gapMs = step.startedMs - (steps.at(-1)?.startedMs ?? 0);
    if (!isPoll || pollGapMs === undefined || gapMs >= pollGapMs) steps.push(step);
  }
  return steps;
};

const continues = (before: Pass | undefined, pass: Pass): before is Pass =>
  before?.state === pass.state &&
  (before.isPoll || (before.failed && pass.failed && before.sentence === pass.sentence));

/**
 * One entry for each attempt at each step, in order. The polls of one attempt are merged, and so are
 * retries that fail alike. A step that the workflow returns to gets a new entry.
 */
export const listStepAttempts = (
  events: readonly HistoryEvent[],
  { nowMs }: StepOptions = {},
): StepAttempt[] => {
  const attempts: Pass[] = [];
  for (const pass of readPasses(events, nowMs)) {
    const isAfterWait = attempts.at(-1)?.state === 'AwaitSync';
    const index = attempts.length - (isAfterWait ? 2 : 1);
    const before = attempts[index];
    if (!continues(before, pass)) {
      attempts.push(pass);
      continue;
    }
    attempts.splice(index, Infinity, {
      ...pass,
      startedMs: before.startedMs,
      tookMs: pass.startedMs + pass.tookMs - before.startedMs,
      passes: before.passes + 1,
      // The visit in progress has no message yet.
      sentence: pass.sentence || before.sentence,
    });
  }
  return attempts.map(({ isPoll: _, ...attempt }) => attempt);
};
