/** The alarms that span several functions or several other alarms. */
import { maintenanceAlarms, validatorAlarms } from '../../../core/fleet/alarms.ts';
import {
  alarm,
  alarmActions,
  batonMetric,
  lambdaMetrics,
  metric,
  metricMath,
  sumMetrics,
  withRunbook,
} from '../helpers/alarms.ts';
import { prefixed, ref, sub, when, type Resources } from '../helpers/cloudformation.ts';
import { loggedErrors } from '../helpers/logged-errors.ts';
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

/** A throttled call logs nothing. This metric misses none, but also counts other applications. */
const regionThrottles = metric('AWS/Lambda', 'Throttles', {}, 'Sum');

const maintenanceDescription =
  'baton status - A standby, a guard or a fence needs attention. ' +
  'Nothing is down yet, so this can wait for working hours. Risk of two signers: only if a ' +
  'standby has its own key, which cannot wait and also fires NeedsPerson.';

const anyAlarm = (ids: readonly string[]): Intrinsic =>
  sub(ids.map((id) => 'ALARM("${' + id + '}")').join(' OR '));

export const stackAlarms = {
  ...alarm('FunctionThrottled', {
    condition: 'Home',
    description:
      'baton status - Functions that a failover needs were throttled in 2 of 3 minutes, ' +
      "because the account's concurrency is used up. The workflow retries, so failovers take " +
      'longer. With Monitoring=essential, other functions in this Region count too. ' +
      'Risk of two signers: no.',
    math: when(
      'FullMonitoring',
      sumMetrics('throttles', lambdaMetrics('Throttles', criticalFunctions)),
      metricMath('throttles', 'FILL(m1, 0)', [regionThrottles]),
    ),
    minutes: 3,
    breachingMinutes: 2,
    missingData: 'notBreaching',
    notify: 'onAlarmAndOk',
  }),
  ...alarm('FunctionFailing', {
    description:
      'baton status - Functions ended with an error in 3 of 5 minutes. One failed failover ' +
      'causes fewer errors, so suspect a missing permission, a defect or an AWS outage. Risk ' +
      'of two signers: no. Baton never releases a key after an error.',
    math: metricMath('errors', 'FILL(m1, 0)', [loggedErrors('FunctionErrors')]),
    minutes: 5,
    breachingMinutes: 3,
    missingData: 'notBreaching',
    notify: 'onAlarmAndOk',
  }),

  // Pages the operator on call. Its children send no notifications themselves.
  ValidatorNeedsHuman: {
    Type: 'AWS::CloudWatch::CompositeAlarm',
    Condition: 'FullAtHome',
    Properties: {
      AlarmName: prefixed('ValidatorNeedsHuman'),
      AlarmDescription: withRunbook(
        'ValidatorNeedsHuman',
        'baton status - A validator needs attention now. Baton also sends a page that names each ' +
          'one. This alarm fires even if those pages cannot be sent. Risk of two signers: only ' +
          'if a standby has its own key, a node was cloned, or the fleet is frozen over a ' +
          'suspected double signature. The status shows each of these.',
      ),
      AlarmRule: anyAlarm(validatorAlarms),
      // The survey sees a pause within a minute. After a resume, FleetPaused stays in alarm for two
      // more minutes, which gives the children time to clear.
      ActionsSuppressor: ref('FleetPaused'),
      ActionsSuppressorWaitPeriod: 60,
      ActionsSuppressorExtensionPeriod: 60,
      ...alarmActions('onAlarmAndOk'),
    },
  },
  // Problems that can wait until morning. They have their own composite, because a lagging standby
  // would keep ValidatorNeedsHuman in alarm for days, during which it could not page again.
  FleetNeedsCare: {
    Type: 'AWS::CloudWatch::CompositeAlarm',
    Condition: 'FullAtHome',
    Properties: {
      AlarmName: prefixed('FleetNeedsCare'),
      AlarmDescription: withRunbook('FleetNeedsCare', maintenanceDescription),
      AlarmRule: anyAlarm(maintenanceAlarms),
      ...alarmActions('onAlarm'),
    },
  },
  // It cannot share the composite's name: a change of Monitoring creates one before deleting the other.
  ...alarm('MaintenanceDue', {
    condition: 'EssentialAtHome',
    description: maintenanceDescription,
    metric: batonMetric('MaintenanceDue'),
    minutes: 15,
    missingData: 'notBreaching',
    notify: 'onAlarm',
  }),
} satisfies Resources;
