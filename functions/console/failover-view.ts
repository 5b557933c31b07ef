import * as z from 'zod';
import {
  findStateExits,
  findFenceProofs,
  findFirstSignature,
  type Execution,
  type HistoryEvent,
} from '../../core/failover/history.ts';
import { tryParseJson } from '../../core/parse.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { findEnding } from '../../core/view/signing-status.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { formatDuration } from '../../core/format.ts';
import { listOperatorSteps } from '../../core/view/steps.ts';
import type { FailoverView, Milestone, StepView } from '../../core/view/failover.ts';

/** Builds the view of one execution: its steps, milestones and outcome. */

/** The output of a state whose error was caught. */
const caught = z.object({ Error: z.string() });

const findMilestones = (
  events: readonly HistoryEvent[],
): { milestones: Milestone[]; evidence: EvidenceKind | null } => {
  const firstMs = events[0]?.atMs ?? 0;
  const [proof] = findFenceProofs(events);
  const [released] = [
    ...findStateExits(events, 'ReleaseKey'),
    ...findStateExits(events, 'Reinstate'),
    ...findStateExits(events, 'ReinstateIfAlive'),
  ].filter(({ output }) => tryParseJson(caught, output) === undefined);
  const signed = findFirstSignature(events);
  const milestones: Milestone[] = [
    ...(proof
      ? [
          {
            name: 'evidence' as const,
            atMs: proof.atMs - firstMs,
            text: `proven fenced: ${proof.kind}`,
          },
        ]
      : []),
    ...(released
      ? [
          {
            name: 'release' as const,
            atMs: released.atMs - firstMs,
            text: 'the key is released',
          },
        ]
      : []),
    ...(signed
      ? [
          {
            name: 'first signature' as const,
            atMs: signed.atMs - firstMs,
            text: 'a new signature is on the chain',
          },
        ]
      : []),
  ];
  return { milestones, evidence: proof?.kind ?? null };
};

/** States in which the workflow waits for approvers. */
export const waitingStates: readonly string[] = ['RequestApproval', 'RequestAttestation'];

const activityByState: Readonly<Record<string, string>> = {
  AwaitWindow: 'Waiting for the planned window',
  AwaitQuiet: 'Waiting for a time without duties',
  AwaitSync: 'Waiting for the first holder to catch up',
  Assess: 'Checking the validator and its standbys',
  RestartHolder: 'Starting the guard of the holder',
  RequestApproval: 'Waiting for approval',
  RequestAttestation: 'Waiting for an attestation',
  CheckRelease: 'Checking that the key can be released',
  Fence: 'Fencing the old node',
  Reinstate: 'Giving the key back to the holder',
  ReinstateIfAlive: 'Giving the key back to the holder',
  Verify: 'Waiting for the first signature',
  Reassess: 'Looking for another node',
  Quarantine: 'Keeping the old node out',
  Rejoin: 'Bringing the old node back as a standby',
  RejoinFirst: 'Bringing the old node back as a standby',
};

const buildHeadline = (
  { status, error }: Execution,
  steps: readonly StepView[],
  lengthMs: number,
): string => {
  if (status === 'SUCCEEDED') return `It succeeded in ${formatDuration(lengthMs)}.`;
  if (status !== 'RUNNING')
    return `It ended as ${error ?? status} after ${formatDuration(lengthMs)}.`;
  const state = steps.at(-1)?.state ?? 'Assess';
  const firstStep = steps[steps.findLastIndex((step) => step.state !== state) + 1];
  return `${activityByState[state] ?? 'Moving the key'} for ${formatDuration(lengthMs - (firstStep?.startedMs ?? 0))}.`;
};

/**
 * @param described undefined if Step Functions no longer has the execution, which it keeps for 90
 * days.
 */
export const buildFailoverView = (
  execution: string,
  described: Execution | undefined,
  events: readonly HistoryEvent[],
  atMs: number,
  now: ValidatorStatus | null = null,
): FailoverView => {
  const status = described?.status ?? 'UNKNOWN';
  const running = status === 'RUNNING';
  const steps = listOperatorSteps(events, { nowMs: running ? atMs : undefined });
  const { milestones, evidence } = findMilestones(events);
  const startedMs = events[0]?.atMs ?? described?.startedMs ?? null;
  const lengthMs = steps.reduce((max, step) => Math.max(max, step.startedMs + step.tookMs), 0);
  const validator = validatorId.safeParse(execution.split('.')[0]);
  const ending = running || !described ? null : findEnding(described, events);
  return {
    atMs,
    execution,
    validator: validator.success ? validator.data : null,
    status,
    headline: described
      ? buildHeadline(described, steps, lengthMs)
      : 'Step Functions has no such execution. It keeps executions for 90 days.',
    end: ending && { ...ending, what: ending.what || 'It stopped before its end.' },
    now,
    startedMs,
    lengthMs,
    steps,
    milestones,
    evidence,
  };
};
