import { z } from 'zod';
import { findStateExits, type WorkflowEvent } from '../../core/failover/history.ts';
import { tryParseJson } from '../../core/parse.ts';

/** When an execution completed each step, by the clock of Step Functions alone. */

/** Milliseconds since the execution started, or null for a step that did not happen. */
export interface Timings {
  readonly approvedMs: number | null;
  readonly termTakenMs: number | null;
  readonly fencedMs: number | null;
  readonly releasedMs: number | null;
  /** When Verify saw the new holder sign. */
  readonly signedMs: number | null;
  readonly endedMs: number | null;
  /** The total time spent waiting for approvers. */
  readonly askedMs: number;
}

const stateOutput = z.looseObject({ state: z.string().optional(), answer: z.string().optional() });

const waitingStates: readonly string[] = ['RequestApproval', 'RequestAttestation'];

const sumWaitingMs = (events: readonly WorkflowEvent[]): number => {
  let sum = 0;
  let sinceMs: number | null = null;
  for (const { type, state = '', atMs } of events) {
    if (
      sinceMs !== null &&
      (type.endsWith('StateEntered') ||
        type.endsWith('StateExited') ||
        type.startsWith('Execution'))
    ) {
      sum += atMs - sinceMs;
      sinceMs = null;
    }
    if (type.endsWith('StateEntered') && waitingStates.includes(state)) sinceMs = atMs;
  }
  return sum;
};

const endings: readonly string[] = [
  'ExecutionSucceeded',
  'ExecutionFailed',
  'ExecutionTimedOut',
  'ExecutionAborted',
];

export const computeTimings = (events: readonly WorkflowEvent[]): Timings => {
  const startedMs = events[0]?.atMs ?? 0;
  const since = (event: WorkflowEvent | undefined): number | null =>
    event ? event.atMs - startedMs : null;
  const exitTime = (
    state: string,
    matches: (output: z.infer<typeof stateOutput>) => boolean = () => true,
  ): number | null =>
    since(
      findStateExits(events, state).find(({ output }) =>
        matches(tryParseJson(stateOutput, output) ?? {}),
      ),
    );
  return {
    approvedMs: exitTime('RequestApproval', ({ answer }) => answer === 'approved'),
    termTakenMs: exitTime('TakeTerm', (output) => 'term' in output),
    fencedMs: exitTime('Fence', ({ state }) => state === 'fenced'),
    releasedMs: exitTime('ReleaseKey', (output) => 'holder' in output),
    signedMs: exitTime('Verify', ({ state }) => state === 'signing'),
    endedMs: since(events.findLast(({ type }) => endings.includes(type))),
    askedMs: sumWaitingMs(events),
  };
};
