import { obstacleRunbook } from '../fleet/alarms.ts';
import type { Severity } from '../health/reading.ts';
import { dayMs } from '../safety/time.ts';
import {
  obstacleCodes,
  obstacleKinds,
  type ObstacleCode,
  type ObstacleKind,
} from './obstacles/kinds.ts';
import { adviseOnUnlisted, type Subject } from './unlisted-members.ts';

/** One row for each problem that a validator can have: how it is shown, sent and counted. */

/**
 * `act`: an operator must act. `look`: something is wrong. `note`: an intentional state. `calm`: no
 * problems.
 */
export const levels = ['act', 'look', 'note', 'calm'] as const;
export type Level = (typeof levels)[number];

export interface Advice {
  readonly text: string;
  /** The command to run, or null if there is none. */
  readonly command: string | null;
}

export interface ProblemKind {
  /** Completes "VALIDATOR is …". The survey's notes store a problem under it. */
  readonly concern: string;
  readonly level: Exclude<Level, 'calm'>;
  /** `critical` is a page, `warning` a notice, and `info` only shows in the status. */
  readonly severity: Severity;
  readonly runbook: string;
  /** How the survey sends it. Without this, whatever sees it first has sent it. */
  readonly alert?: {
    /** From the first survey that saw it. */
    readonly afterMs: number;
    readonly repeatMs?: number;
    /** Which problems with this code have one cause: all, or those with the same subject. */
    readonly groupBy: 'code' | 'subject';
  };
  /** The metric that counts it, so that an alarm fires even if no message can be sent. */
  readonly metric?: 'NeedsPerson' | 'GuardsSilent' | 'GuardsUnarmed' | 'StandbysNotReady';
  /** While the validator is down, it belongs to the incident of that outage. */
  readonly joinsOutage?: true;
  /** Maintenance does not explain it, so it is not expected during a pause. */
  readonly ignoresPause?: true;
  /** When the status shows it before its message. The default is at once. */
  readonly shown?: 'never' | 'unlessExplained';
  /** Only an inspection sees it, so it lasts until the next one. */
  readonly isInspected?: boolean;
  /** For an inspected problem that is not an obstacle. */
  readonly advise?: (validator: string, subject: Subject) => Advice;
}

const minuteMs = 60_000;

const statusOnly = { level: 'look', severity: 'info' } as const;

/** At the second survey that sees it. */
const page = {
  level: 'act',
  severity: 'critical',
  runbook: 'NeedsPerson',
  alert: { afterMs: 45_000, groupBy: 'subject' },
} as const;

/** Long enough for a restart or a rejoin. With the interval of its check, each is under 15 minutes. */
const noticeDelaysMs = { survey: 10 * minuteMs, inspection: 2 * minuteMs };

const notice = {
  level: 'look',
  severity: 'warning',
  runbook: 'StandbyNotReady',
  alert: { afterMs: noticeDelaysMs.survey, repeatMs: dayMs, groupBy: 'subject' },
} as const;

const toProblemKind = ({ seenBy, runbook = obstacleRunbook }: ObstacleKind): ProblemKind => ({
  concern: 'not ready to fail over',
  level: 'look',
  severity: 'warning',
  runbook,
  alert: { afterMs: noticeDelaysMs[seenBy], repeatMs: dayMs, groupBy: 'code' },
  ignoresPause: true,
  shown: 'never',
  isInspected: seenBy === 'inspection',
});

const obstacles = Object.fromEntries(
  obstacleCodes.map((code) => [code, toProblemKind(obstacleKinds[code])]),
) as Record<ObstacleCode, ProblemKind>;

const kinds = {
  // The state of the validator. It has at most one of these.
  /** The workflow pages. */
  AwaitingAnswer: {
    concern: 'waiting for an answer',
    level: 'act',
    severity: 'critical',
    runbook: 'ApprovalWaiting',
  },
  KeptDown: {
    ...page,
    concern: 'kept down',
    metric: 'NeedsPerson',
    joinsOutage: true,
    ignoresPause: true,
  },
  Unreadable: { ...page, concern: 'unreadable', metric: 'NeedsPerson' },
  /** The alarm TableUnsafe pages. */
  TableRestored: {
    concern: 'in a restored table',
    level: 'act',
    severity: 'critical',
    runbook: 'TableUnsafe',
  },
  Moving: { ...statusOnly, concern: 'failing over', runbook: 'ValidatorFailing' },
  Down: {
    ...page,
    concern: 'down',
    runbook: 'ValidatorFailing',
    metric: 'NeedsPerson',
    joinsOutage: true,
  },
  Stuck: { ...page, concern: 'stuck', metric: 'NeedsPerson', joinsOutage: true },
  MissingSignatures: { ...statusOnly, concern: 'missing signatures', runbook: 'ValidatorFailing' },
  /** Watch pages about this and the next. */
  Halted: {
    concern: 'on a halted chain',
    level: 'look',
    severity: 'critical',
    runbook: 'ChainUnobservable',
  },
  Unobservable: {
    concern: 'out of sight',
    level: 'look',
    severity: 'critical',
    runbook: 'ChainUnobservable',
  },
  StateUnknown: { ...statusOnly, concern: 'in an unknown state', runbook: 'WatcherSilent' },
  Recovered: { ...statusOnly, concern: 'recovered', level: 'note', runbook: 'ApprovalWaiting' },

  // Its nodes.
  /** A guard reports a code with the trait `risksTwoSigners`. No pause or open incident hides it. */
  TwoSignersRisk: {
    ...page,
    concern: 'at risk of two signers',
    metric: 'NeedsPerson',
    ignoresPause: true,
  },
  UnlistedMember: {
    ...page,
    concern: 'signing on an unlisted node',
    metric: 'NeedsPerson',
    ignoresPause: true,
    isInspected: true,
    advise: adviseOnUnlisted,
  },
  /** Its cause is not that of an outage, so an open incident must not hide it. */
  Distress: { ...page, concern: 'in distress', metric: 'NeedsPerson' },
  GuardSilent: {
    ...page,
    concern: 'missing a guard',
    level: 'look',
    runbook: 'GuardSilent',
    // At the third survey, which allows a guard to restart.
    alert: { ...page.alert, afterMs: 105_000 },
    metric: 'GuardsSilent',
    joinsOutage: true,
  },
  /** Every switchover with distinct keys passes through this, and the validator signs meanwhile. */
  StandbySigning: {
    ...page,
    concern: 'signing on its standby',
    severity: 'warning',
    ignoresPause: true,
  },
  /** Reports differ in age, so only the survey's own polls can show two signers. */
  TwoGates: { ...statusOnly, concern: 'reporting two open gates', runbook: 'TwoSignersSuspected' },
  OtherTable: { ...statusOnly, concern: 'using another table', runbook: 'TableUnsafe' },
  OldKeys: { ...statusOnly, concern: 'using its old keys', runbook: 'DutyHealthCritical' },
  SettingsDiffer: { ...statusOnly, concern: 'short of a standby', runbook: 'StandbyNotReady' },
  SignerAtRisk: { ...notice, concern: 'at risk on a signing node' },
  FeeRecipientsDiffer: { ...notice, concern: 'paying different addresses' },
  RegistrationRefused: { ...notice, concern: 'not registered with the relays' },
  PeersDiffer: { ...notice, concern: 'short of peers for an outage' },
  PeerSilent: { ...notice, concern: 'missing a peer for an outage' },
  CompanionDown: {
    ...page,
    concern: 'missing a companion service',
    runbook: 'DutyHealthCritical',
    joinsOutage: true,
  },
  CompanionFault: {
    ...page,
    concern: 'affected by a faulty companion service',
    level: 'look',
    runbook: 'DutyHealthCritical',
    joinsOutage: true,
  },

  // Its duties.
  /** Watch sends each condition, which has a severity of its own. */
  DutyCondition: {
    ...statusOnly,
    concern: 'in poor duty health',
    runbook: 'DutyHealthCritical',
    ignoresPause: true,
  },
  DutyUnknown: {
    ...statusOnly,
    concern: 'without duty health',
    runbook: 'DutyHealthSilent',
    ignoresPause: true,
  },
  Inactive: {
    ...statusOnly,
    concern: 'inactive',
    runbook: 'DutyHealthCritical',
    ignoresPause: true,
  },

  // Whether it could fail over.
  ...obstacles,
  CustodyKeyDeleted: { ...obstacles.CustodyKeyDeleted, level: 'act', severity: 'critical' },
  FleetFrozen: {
    ...obstacles.FleetFrozen,
    concern: 'barred from failing over',
    shown: 'unlessExplained',
  },
  Paused: { ...obstacles.Paused, concern: 'paused', shown: 'unlessExplained' },
  StandbyNotReady: {
    ...obstacles.StandbyNotReady,
    concern: 'short of a standby',
    metric: 'StandbysNotReady',
    shown: 'unlessExplained',
  },
  MemberNotSigning: { ...obstacles.MemberNotSigning, metric: 'StandbysNotReady' },
  GuardUnarmed: {
    ...obstacles.GuardUnarmed,
    concern: 'unarmed',
    metric: 'GuardsUnarmed',
    shown: 'unlessExplained',
  },
  /** The reason is one that needs no message, such as a drain or a limit that will pass. */
  CannotMove: { ...statusOnly, concern: 'short of a standby', runbook: 'StandbyNotReady' },
  /** An operator rarely controls a permissions boundary, so this notice does not repeat. */
  ApproversUnchecked: {
    concern: 'without a check of its approvers',
    level: 'note',
    severity: 'warning',
    runbook: obstacleRunbook,
    alert: { afterMs: noticeDelaysMs.inspection, groupBy: 'code' },
    ignoresPause: true,
    isInspected: true,
    advise: () => ({
      text: 'IAM denies the survey a list of users, roles or group members, so Baton cannot check that the approvers still exist. It tries again daily.',
      command: null,
    }),
  },
} as const satisfies Record<string, ProblemKind>;

export type ProblemCode = keyof typeof kinds;
export const problemKinds: Readonly<Record<ProblemCode, ProblemKind>> = kinds;
export const problemCodes = Object.keys(kinds) as ProblemCode[];
