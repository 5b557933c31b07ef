import { sentenceIn, type ToldEvent } from '../failover/history.ts';
import { nodeId } from '../safety/ids.ts';
import { whyFailed, withNames } from './words.ts';
import type { ShownStep } from './failover.ts';

/** What an execution did, from the events of its history. */

const sentenceOf = (state: string, { type, error = '', cause = '' }: ToldEvent): string =>
  type === 'ExecutionFailed' ? `${error}: ${cause}` : whyFailed(state, error, cause);

/**
 * States in the order they were entered, each with what it said and how long it took. Times are of
 * the workflow service alone.
 * @param nowMs when given, the state that is not left yet is told too, as far as it has come.
 */
export const stepsOf = (events: readonly ToldEvent[], nowMs?: number): ShownStep[] => {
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
        sentenceIn(event.output) ??
        (event.error === undefined ? open.sentence : sentenceOf(open.state, event));
    }
    if (event.type.endsWith('StateExited') || event.type.startsWith('Execution')) {
      if (event.type !== 'ExecutionStarted') close(event.atMs);
    }
  }
  if (nowMs !== undefined && open) close(Math.max(nowMs, open.startedMs));
  return steps;
};

const waits: readonly string[] = ['AwaitWindow', 'AwaitQuiet', 'AwaitSync', 'Quarantine'];
const tasks: readonly string[] = [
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
 * The steps that people read. Choices and ends are left out, because they repeat what was said.
 * Nodes go by the names that the plan gave them.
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
    .filter(({ state }) => tasks.includes(state) || waits.includes(state))
    .map((step) => ({
      ...step,
      sentence: waits.includes(step.state) ? '' : withNames({ config: { nodes } }, step.sentence),
    }));
};
