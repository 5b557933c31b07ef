import * as z from 'zod';
import { toOneLine } from '../../safety/text.ts';

/** What would keep a validator from failing over, and when operators are notified of it. */

/** Every survey checks these, from what it reads anyway. */
const surveyedCodes = [
  'FleetFrozen',
  'DryRun',
  'Paused',
  'WatchStopped',
  'VantagesLost',
  'OwnKey',
  'StandbyNotReady',
  'MemberNotSigning',
  'GuardUnarmed',
  'NoProof',
] as const;

/** These need further requests, which the survey makes in an inspection every ten minutes. */
const inspectedCodes = [
  'CustodyKeyDeleted',
  'CustodyKeyDisabled',
  'ReleaseRefused',
  'ConfigUnsound',
  'RehearsalOverdue',
  'StopFenceFailed',
  'PowerFenceFailed',
  'FenceTestOverdue',
  'NoApprover',
  'ClientOutdated',
  'ClientSetting',
  'TableReplaced',
  'OrderUnreadable',
  'CheckFailed',
] as const;

export const obstacleCodes = [...inspectedCodes, ...surveyedCodes] as const;
export type ObstacleCode = (typeof obstacleCodes)[number];

export const trackedObstacle = z.object({
  code: z.enum(obstacleCodes),
  /** The name of the node that it is about. */
  node: z.string().optional(),
  detail: z.string().optional(),
  /** A set-up or planned work explains it for a while. */
  isExpected: z.boolean().optional(),
  /** Another standby could take over. */
  hasSpare: z.boolean().optional(),
  /** When a survey first saw it. */
  sinceMs: z.number(),
  /** The last notice about it. */
  sent: z.object({ page: z.string(), atMs: z.number(), isShared: z.boolean() }).optional(),
});
export type TrackedObstacle = z.infer<typeof trackedObstacle>;
export type Sighting = Omit<TrackedObstacle, 'code' | 'sinceMs' | 'sent'>;

/** A code that is absent was not checked. An empty list means that its check passed. */
export type Sightings = Partial<Record<ObstacleCode, readonly Sighting[]>>;

export const sightIf = (isSeen: boolean, sighting: Sighting = {}): Sighting[] =>
  isSeen ? [sighting] : [];

const minuteMs = 60_000;
export const inspectionIntervalMs = 10 * minuteMs;
/** A playbook that has changed a client's setting may restart the client soon. */
export const clientCheckIntervalMs = 2 * minuteMs;

/** Long enough for a restart or a rejoin. With the interval of its check, each is under 15 minutes. */
const delaysMs = { surveyed: 10 * minuteMs, inspected: 2 * minuteMs };
/** A "daily" check runs at least this often, so that even its own failure is reported within a day. */
export const dailyCheckHours = 22;
/** How long a set-up, planned work or a late daily check goes without a notice. */
export const expectedForMs = (dailyCheckHours + 1) * 60 * minuteMs;
const maxDetailLength = 600;

export const isInspected = ({ code }: TrackedObstacle): boolean =>
  inspectedCodes.some((inspected) => inspected === code);

/** When its first notice is due. */
export const getDueMs = (obstacle: TrackedObstacle): number => {
  const delayMs = isInspected(obstacle) ? delaysMs.inspected : delaysMs.surveyed;
  return obstacle.sinceMs + (obstacle.isExpected ? expectedForMs : delayMs);
};

interface SurveyTimes {
  readonly surveyedMs: number;
  readonly nowMs: number;
}

const isNewInterval = (intervalMs: number, { surveyedMs, nowMs }: SurveyTimes): boolean =>
  Math.floor(nowMs / intervalMs) !== Math.floor(surveyedMs / intervalMs);

export const isClientCheckDue = (times: SurveyTimes): boolean =>
  isNewInterval(clientCheckIntervalMs, times);

/** An inspection also confirms an obstacle before its notice, and sees its repair within a minute. */
export const isInspectionDue = (known: readonly TrackedObstacle[], times: SurveyTimes): boolean =>
  isNewInterval(inspectionIntervalMs, times) ||
  known.some((obstacle) => isInspected(obstacle) && getDueMs(obstacle) <= times.nowMs);

/** Only a check that has passed ends an obstacle. */
export const trackObstacles = (
  known: readonly TrackedObstacle[],
  sightings: Sightings,
  nowMs: number,
): TrackedObstacle[] =>
  obstacleCodes.flatMap((code) => {
    const before = known.filter((obstacle) => obstacle.code === code);
    const track = (sighting: Sighting): TrackedObstacle => {
      const { sinceMs = nowMs, sent } = before.find(({ node }) => node === sighting.node) ?? {};
      const detail = sighting.detail && toOneLine(sighting.detail).slice(0, maxDetailLength);
      return { code, ...sighting, detail, sinceMs, sent };
    };
    return sightings[code]?.map(track) ?? before;
  });
