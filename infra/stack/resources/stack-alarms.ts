/** The alarms that span several functions, and the two composite alarms. */
import { alarm, alarmActions, lambdaMetrics, sumMetrics } from '../helpers/alarms.ts';
import { prefixed, ref, sub, when, type Resources } from '../helpers/cloudformation.ts';
import type { FunctionId } from '../helpers/logical-ids.ts';
import type { Intrinsic } from '../helpers/values.ts';

/** An alarm can have at most ten metrics. */
const criticalFunctions: readonly FunctionId[] = [
  'Assess',
  'RequestApproval',
  'TakeTerm',
  'Fence',
  'ReleaseKey',
  'Verify',
  'Settle',
  'Reinstate',
  'Watch',
  'Answer',
];

const anyAlarm = (ids: readonly string[]): Intrinsic =>
  sub(ids.map((id) => 'ALARM("${' + id + '}")').join(' OR '));

export const stackAlarms = {
  ...alarm('FunctionThrottled', {
    condition: 'Home',
    description:
      'baton status - Functions that a failover needs were throttled in 2 of 3 minutes, ' +
      "because the account's concurrency is used up. The workflow retries, so failovers take " +
      'longer. Risk of two signers: no. Runbook: docs/runbooks/FunctionThrottled.md',
    math: sumMetrics('throttles', lambdaMetrics('Throttles', criticalFunctions)),
    minutes: 3,
    breachingMinutes: 2,
    missingData: 'notBreaching',
    notify: 'onAlarmAndOk',
  }),
  ...alarm('FunctionFailing', {
    description:
      'baton status - Functions ended with an error in 3 of 5 minutes. One failed failover ' +
      'causes fewer errors, so suspect a missing permission, a defect or an AWS outage. Risk ' +
      'of two signers: no. Baton never releases a key after an error. Runbook: ' +
      'docs/runbooks/FunctionFailing.md',
    math: when(
      'Home',
      sumMetrics('errors', lambdaMetrics('Errors', criticalFunctions)),
      sumMetrics('errors', lambdaMetrics('Errors', ['Watch'])),
    ),
    minutes: 5,
    breachingMinutes: 3,
    missingData: 'notBreaching',
    notify: 'onAlarmAndOk',
  }),

  // Pages the operator on call. Its children send no notifications themselves.
  ValidatorNeedsHuman: {
    Type: 'AWS::CloudWatch::CompositeAlarm',
    Condition: 'Home',
    Properties: {
      AlarmName: prefixed('ValidatorNeedsHuman'),
      AlarmDescription:
        'baton status - A validator needs attention now. Baton also sends a page that names each ' +
        'one. This alarm fires even if those pages cannot be sent. Risk of two signers: no. ' +
        'TwoSignersSuspected fires separately. Runbook: docs/runbooks/ValidatorNeedsHuman.md',
      AlarmRule: anyAlarm([
        'FailoverFailed',
        'FailoverTimedOut',
        'FailoverAborted',
        'NeedsPerson',
        'GuardSilent',
        'ApprovalWaiting',
        'ValidatorFailing',
        'ChainUnobservable',
      ]),
      // The survey sees a pause within a minute. After a resume, FleetPaused stays in alarm for two
      // more minutes, which gives the children time to clear.
      ActionsSuppressor: ref('FleetPaused'),
      ActionsSuppressorWaitPeriod: 60,
      ActionsSuppressorExtensionPeriod: 60,
      ...alarmActions('onAlarmAndOk'),
    },
  },
  // Problems that can wait until morning. They have their own composite, because an overdue drill
  // would keep ValidatorNeedsHuman in alarm for weeks, during which it could not page again.
  FleetNeedsCare: {
    Type: 'AWS::CloudWatch::CompositeAlarm',
    Condition: 'Home',
    Properties: {
      AlarmName: prefixed('FleetNeedsCare'),
      AlarmDescription:
        'baton status - A standby, a guard, a fence, a drill or an alert test needs attention. ' +
        'Nothing is down yet, so this can wait for working hours. Risk of two signers: no. ' +
        'Runbook: docs/runbooks/FleetNeedsCare.md',
      AlarmRule: anyAlarm([
        'GuardUnarmed',
        'StandbyNotReady',
        'DrillOverdue',
        'FenceTestFailed',
        'AlertDeliveryUntested',
      ]),
      ...alarmActions('onAlarm'),
    },
  },
} satisfies Resources;
