import * as z from 'zod';
import { parseOutputMessage, type HistoryEvent } from '../failover/history.ts';
import { namedNode } from '../failover/plan.ts';
import { parsePlanNodes } from '../compat/legacy-text.ts';
import { tryParseJson } from '../parse.ts';
import { replaceIdsWithNames } from '../format.ts';
import { describeStateFailure } from './format.ts';
import type { StepView } from './failover.ts';

/** What an execution did, from the events of its history. */

interface Step extends StepView {
  output: string | undefined;
  sentence: string;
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
      });
    }
    open = undefined;
  };
  for (const event of events) {
    if (event.type.endsWith('StateEntered')) {
      close(event.atMs);
      open = { state: event.state ?? '?', startedMs: event.atMs, sentence: '', output: undefined };
      continue;
    }
    if (open) {
      open.output = event.output ?? open.output;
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
const unfinished = z.object({ state: z.enum(['pending', 'exhausted']) });

/** Every state that the execution entered. */
export const buildSteps = (events: readonly HistoryEvent[]): StepView[] =>
  readSteps(events).map(({ output: _, ...step }) => step);

/**
 * The steps to show to operators. Choice and end states are omitted, because they repeat earlier
 * messages. Node ids are replaced with the names from the plan.
 * @param options.skipPolls omits the runs of Fence and Verify that found nothing.
 */
export const listOperatorSteps = (
  events: readonly HistoryEvent[],
  {
    nowMs,
    skipPolls = false,
  }: { readonly nowMs?: number | undefined; readonly skipPolls?: boolean } = {},
): StepView[] => {
  const steps = readSteps(events, nowMs);
  const nodes = steps
    .filter(({ state }) => state === 'Assess' || state === 'Reassess')
    .flatMap(
      ({ output, sentence }) => tryParseJson(assessed, output)?.nodes ?? parsePlanNodes(sentence),
    );
  return steps
    .filter(({ state }) => taskStates.includes(state) || waitStates.includes(state))
    .filter(({ output }) => !(skipPolls && tryParseJson(unfinished, output)))
    .map(({ output: _, ...step }) => ({
      ...step,
      sentence: waitStates.includes(step.state)
        ? ''
        : replaceIdsWithNames({ config: { nodes } }, step.sentence),
    }));
};
