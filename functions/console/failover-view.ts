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
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { formatDuration } from '../../core/format.ts';
import { findDowntimeMs, formatDowntime, getMoveDowntimeMs } from '../../core/view/downtime.ts';
import { listOperatorSteps, listStepAttempts } from '../../core/view/steps.ts';
import type { FailoverView, Milestone, StepView } from '../../core/view/failover.ts';

/** Builds the view of one execution: its steps, milestones and outcome. */

/** The output of a state whose error was caught. */
const caught = z.object({ Error: z.string() });

/** After a failover that went back, the last proof and release are those that led to the signature. */
const findMilestones = (
  events: readonly HistoryEvent[],
): { milestones: Milestone[]; evidence: EvidenceKind | null } => {
  const firstMs = events[0]?.atMs ?? 0;
  const proof = findFenceProofs(events).at(-1);
  const released = [
    ...findStateExits(events, 'ReleaseKey'),
    ...findStateExits(events, 'Reinstate'),
    ...findStateExits(events, 'ReinstateIfAlive'),
  ]
    .filter(({ output }) => tryParseJson(caught, output) === undefined)
    .toSorted((a, b) => a.atMs - b.atMs)
    .at(-1);
  const signed = findFirstSignature(events);
  const milestones: Milestone[] = [
    ...(proof
      ? [
          {
            name: 'evidence' as const,
            atMs: proof.atMs - firstMs,
            text: `fence proof (${proof.kind})`,
          },
        ]
      : []),
    ...(released
      ? [
          {
            name: 'release' as const,
            atMs: released.atMs - firstMs,
            text: 'key released',
          },
        ]
      : []),
    ...(signed
      ? [
          {
            name: 'first signature' as const,
            atMs: signed.atMs - firstMs,
            text: 'new signature',
          },
        ]
      : []),
  ];
  return { milestones, evidence: proof?.kind ?? null };
};

/** States in which the workflow waits for approvers. */
export const waitingStates: readonly string[] = [
  'RequestApproval',
  'RequestCutApproval',
  'RequestAttestation',
];

const activityByState: Readonly<Record<string, string>> = {
  AwaitWindow: 'Waiting for the planned window',
  AwaitQuiet: 'Waiting for a time without duties',
  AwaitSync: 'Waiting for the first holder to catch up',
  Assess: 'Checking the validator and its standbys',
  RestartHolder: "Restarting the holder's guard",
  RequestApproval: 'Waiting for approval',
  RequestCutApproval: 'Waiting for approval to power off the machine',
  RequestAttestation: 'Waiting for an attestation',
  CheckBeforeAsking: 'Checking that the key can be released',
  CheckRelease: 'Checking that the key can be released',
  Fence: 'Fencing the old node',
  Reinstate: 'Giving the key back to the holder',
  ReinstateIfAlive: 'Giving the key back to the holder',
  Verify: 'Waiting for the first signature',
  Reassess: 'Choosing another node',
  Quarantine: 'Keeping the old node in quarantine',
  Rejoin: 'Bringing the old node back as a standby',
  RejoinFirst: 'Bringing the old node back as a standby',
};

const buildHeadline = (
  { status, error }: Execution,
  current: StepView | undefined,
  downMs: number | null,
): string => {
  const downtime = downMs === null ? '' : ` ${formatDowntime(downMs)}`;
  if (status === 'SUCCEEDED') return `The execution succeeded.${downtime}`;
  if (status !== 'RUNNING') return `The execution ended in ${error ?? status}.${downtime}`;
  const activity = activityByState[current?.state ?? 'Assess'] ?? 'Moving the key';
  return `${activity} for ${formatDuration(current?.tookMs ?? 0)}.${downtime}`;
};

/**
 * @param described undefined if Step Functions no longer has the execution, which it keeps for 90
 * days.
 * @param snapshot the validator's current state, or null if the name identifies no validator.
 */
export const buildFailoverView = (
  execution: string,
  described: Execution | undefined,
  events: readonly HistoryEvent[],
  atMs: number,
  snapshot: ValidatorSnapshot | null = null,
): FailoverView => {
  const status = described?.status ?? 'UNKNOWN';
  const running = status === 'RUNNING';
  const nowMs = running ? atMs : undefined;
  const steps = listOperatorSteps(events, { nowMs });
  const attempts = listStepAttempts(events, { nowMs });
  const downMs = findDowntimeMs(events) ?? (snapshot && getMoveDowntimeMs(snapshot, execution));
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
      ? buildHeadline(described, attempts.at(-1), downMs)
      : 'Step Functions has no such execution. It keeps executions for 90 days.',
    end: ending && {
      ...ending,
      what: ending.what || 'The execution was stopped before it finished.',
    },
    now: snapshot && buildValidatorStatus(snapshot),
    startedMs,
    lengthMs,
    steps,
    attempts,
    downMs,
    milestones,
    evidence,
  };
};
