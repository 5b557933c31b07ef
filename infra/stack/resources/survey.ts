/**
 * The function that checks leases, guards and approvals every minute, and the alarms on its
 * metrics.
 */
import { approvingRoles } from '../../../core/config/roles.ts';
import type { ConditionName } from '../conditions.ts';
import { alarm, batonMetric, metricMath, missingHeartbeat } from '../helpers/alarms.ts';
import {
  getArn,
  iamArn,
  ref,
  stack,
  sub,
  type Resource,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, allowItems } from '../helpers/iam.ts';
import { dropEvent, lambda } from '../helpers/lambda.ts';
import {
  deferAlerts,
  describeClaimant,
  describeTable,
  listItemNames,
  publishAlerts,
  putItems,
  readApprovals,
  tripBreaker,
} from '../helpers/statements.ts';
import { everyMinute, schedule } from '../helpers/triggers.ts';

/** The alarm keeps its state while the survey is silent, so that silence never clears it. */
const gauge = (metricName: string, minutes: number) =>
  ({ condition: 'Home', metric: batonMetric(metricName), minutes, missingData: 'ignore' }) as const;

/** An update changes the role before the code, and earlier releases read single items. */
const readActions = ['dynamodb:GetItem', 'dynamodb:BatchGetItem'] as const;

const shardSchedule = (shard: number, condition: ConditionName): Resource =>
  schedule({
    condition,
    description: `Starts shard ${shard} of the survey each minute.`,
    ...everyMinute,
    target: getArn('SurveyFunction'),
    input: sub('{"shard":' + shard + ',"shards":${SurveyShards}}'),
  });

/** The schedules that doubling SurveyShards to this value adds. */
const addedSchedules = (shards: 2 | 4 | 8 | 16): Record<`SurveySchedule${number}`, Resource> =>
  Object.fromEntries(
    Array.from({ length: shards / 2 }, (_, index) => shards / 2 + index).map((shard) => [
      `SurveySchedule${shard}`,
      shardSchedule(shard, `SurveyShards${shards}`),
    ]),
  );

export const survey = {
  ...lambda('Survey', {
    condition: 'Home',
    entry: 'survey/survey.ts',
    description:
      'Looks once a minute at leases, guards and what waits. Pages about each problem once.',
    // Reading a full shard, and then three more polls that are 12 s apart.
    timeoutSeconds: 80,
    memoryMb: 512,
    onFailure: dropEvent,
    statements: [
      allowItems('ReadItems', readActions, [
        'lease#*',
        'node#*',
        'member#*',
        'config#*',
        'fleet',
        'pause#*',
        'breaker#*',
        'quarantine#*',
        'approvals#*',
        'history#*',
        'watch#*',
        'watcher#*',
        'survey#*',
        'fence-test#*',
      ]),
      allowItems('ReadSingleItems', 'dynamodb:GetItem', ['alert-test', 'table']),
      // Finds a member that is missing from its validator's nodes.
      listItemNames,
      tripBreaker,
      { ...readApprovals(['batch']), Action: readActions },
      describeClaimant,
      describeTable,
      // Remembers which reports it has seen and which problems it has paged about.
      putItems('KeepNotes', ['survey#*', 'watch##alert#*#home']),
      putItems('NoteNeighbours', ['config#*#neighbours']),
      allow('SeeCustodyKey', 'kms:DescribeKey', getArn('CustodyKey')),
      // Shows whether the approvers still exist. These two have no resource-level permissions.
      allow('SeePrincipals', ['iam:ListRoles', 'iam:ListUsers'], '*'),
      allow(
        'SeeApprovers',
        'iam:GetGroup',
        approvingRoles.map((role) => iamArn(`group/${stack}-assume-${role}`)),
      ),
      ...publishAlerts,
      deferAlerts,
    ],
  }),
  // The first shard writes the fleet's metrics. SurveySilent fires if any shard goes silent.
  SurveySchedule: shardSchedule(0, 'Home'),
  ...addedSchedules(2),
  ...addedSchedules(4),
  ...addedSchedules(8),
  ...addedSchedules(16),

  ...alarm('SurveySilent', {
    condition: 'Home',
    description:
      'baton status - The survey has not completed for 3 minutes. Baton would not notice two ' +
      'signers, silent guards or pending approvals. Risk of two signers: no new risk, but ' +
      'Baton would not detect it. Check the gates that baton status shows.',
    ...missingHeartbeat('SurveyDone', 'surveys'),
  }),
  // Notifies directly, on the first data point, and nothing suppresses it. It has no OK action,
  // because a double signature is not undone when the condition clears.
  ...alarm('TwoSignersSuspected', {
    description:
      'baton status - Two nodes of one validator reported an open gate in four checks, 12 s ' +
      'apart. A normal handover never does that. Stop the node that is not the holder ' +
      'immediately. Risk of two signers: YES. This alarm fires on the first data point, even ' +
      'for paused validators.',
    ...gauge('TwoSigners', 1),
    notify: 'onAlarm',
  }),
  ...alarm('NeedsPerson', {
    description:
      'baton status - For 2 minutes, a validator has been in a state that Baton has not resolved ' +
      'by itself. It is in phase FENCING or FENCED with no failover running, an item is ' +
      "unreadable, or the holder's guard reports distress. Risk of two signers: only if a " +
      'standby has its own key, a node was cloned, or the fleet is frozen over a suspected ' +
      'double signature.',
    ...gauge('NeedsPerson', 2),
  }),
  ...alarm('GuardSilent', {
    description:
      'baton status - The guard of a node has not reported for 3 minutes. The node may be ' +
      'down. A standby without a guard cannot take over. A holder without a guard cannot prove ' +
      'by itself that it has stopped. Risk of two signers: no.',
    ...gauge('GuardsSilent', 3),
  }),
  ...alarm('GuardUnarmed', {
    description:
      'baton status - A guard that should stop signing when it cannot read the lease is not ' +
      'armed in this term. Baton therefore cannot use lapsed as evidence. Risk of two signers: ' +
      'no. A failover may be slower, but it is no less safe.',
    ...gauge('GuardsUnarmed', 15),
  }),
  ...alarm('StandbyNotReady', {
    description:
      'baton status - A standby has been unable to take over for 15 minutes. It is not synced, ' +
      'lags behind, runs an incompatible build, or reports distress. Risk of two signers: only ' +
      'if a standby has its own key, which also fires NeedsPerson.',
    ...gauge('StandbysNotReady', 15),
  }),
  ...alarm('ApprovalWaiting', {
    description:
      'baton status - A plan or an attestation is waiting for an answer. Nothing moves until ' +
      'someone answers, and nothing moves if the question expires. Risk of two signers: no.',
    ...gauge('ApprovalWaitingSeconds', 1),
    threshold: ref('ApprovalWaitingSeconds'),
  }),
  // Watch has already alerted by name. In a composite, a jailed validator would hide later pages.
  ...alarm('DutyHealthCritical', {
    description:
      'baton status - A validator is jailed, is heading for a penalty, or has another critical ' +
      'duty health condition. Baton has sent an alert that names it, so this alarm notifies ' +
      'nobody. Risk of two signers: no.',
    ...gauge('DutyHealthCritical', 2),
  }),
  ...alarm('DutyHealthSilent', {
    description:
      "baton status - The watch runs, but has stopped saving a validator's duty health, or " +
      'cannot publish a critical alert about it. You would not hear of a coming penalty. Risk of ' +
      'two signers: no.',
    ...gauge('DutyHealthSilent', 5),
    notify: 'onAlarmAndOk',
  }),
  // Suppresses ValidatorNeedsHuman. It clears within three minutes of the survey going silent, so
  // that a stale pause cannot hide a page.
  ...alarm('FleetPaused', {
    condition: 'Home',
    description:
      'baton status - Every validator is paused, so no failover will start and ' +
      'ValidatorNeedsHuman is suppressed. This alarm notifies nobody. Risk of two signers: no. ' +
      'TwoSignersSuspected still fires.',
    math: metricMath('paused', 'FILL(m1, 0)', [batonMetric('FleetPaused', 'Minimum')]),
    minutes: 3,
    breachingMinutes: 1,
    missingData: 'notBreaching',
  }),
} satisfies Resources;
