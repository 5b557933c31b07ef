import { parseOutputMessage, type HistoryEvent } from '../failover/history.ts';
import { nodeId } from '../safety/ids.ts';
import { describeStateFailure, replaceIdsWithNames } from './format.ts';
import type { ShownStep } from './failover.ts';

/** What an execution did, from the events of its history. */

const describeFailure = (state: string, { type, error = '', cause = '' }: HistoryEvent): string =>
  type === 'ExecutionFailed' ? `${error}: ${cause}` : describeStateFailure(state, error, cause);

/**
 * The states in the order in which they were entered, each with its message and duration. All times
 * come from Step Functions.
 * @param nowMs if given, the current state is included with its duration so far.
 */
export const stepsOf = (events: readonly HistoryEvent[], nowMs?: number): ShownStep[] => {
  const steps: ShownStep[] = [];
  let open: { state: string; startedMs: number; sentence: string } | undefined;
  const firstMs = events[0]?.atMs ?? 0;
  const close = (atMs: number): void => {
    if (open) {
      steps.push({
        state: open.state,
        startedMs: open.startedMs - firstMs,
        tookMs: atMs - open.startedMs,
        sentence: open.sentence,
      });
    }
    open = undefined;
  };
  for (const event of events) {
    if (event.type.endsWith('StateEntered')) {
      close(event.atMs);
      open = { state: event.state ?? '?', startedMs: event.atMs, sentence: '' };
      continue;
    }
    if (open) {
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
  'RequestApproval',
  'TakeTerm',
  'Fence',
  'RequestAttestation',
  'ReleaseKey',
  'Reinstate',
  'Verify',
  'Reassess',
  'RejoinFirst',
  'Settle',
  'Rejoin',
];

/**
 * The steps to show to operators. Choice and end states are omitted, because they repeat earlier
 * messages. Node ids are replaced with the names from the plan.
 */
export const forPeople = (steps: readonly ShownStep[]): ShownStep[] => {
  const plans = steps.filter(({ sentence }) => sentence.startsWith('Plan: '));
  const labels = plans.flatMap(({ sentence }) => [
    ...sentence.replace(/ Reason: .*/s, '').matchAll(/([a-z0-9-]+) \(([\w-]+)\)/g),
  ]);
  const nodes = labels.flatMap(([, name = '', text]) => {
    const id = nodeId.safeParse(text).data;
    return id ? [{ name, id }] : [];
  });
  return steps
    .filter(({ state }) => taskStates.includes(state) || waitStates.includes(state))
    .map((step) => ({
      ...step,
      sentence: waitStates.includes(step.state)
        ? ''
        : replaceIdsWithNames({ config: { nodes } }, step.sentence),
    }));
};
