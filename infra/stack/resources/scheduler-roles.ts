/** The roles under which EventBridge Scheduler invokes functions. */
import { arn, getArn, when, type Resources } from '../helpers/cloudformation.ts';
import { allow, inlinePolicy, role, trustService } from '../helpers/iam.ts';
import type { FunctionId } from '../helpers/logical-ids.ts';
import { keepActive, stableAlias, stableOrLatest, warmAlias } from '../helpers/triggers.ts';

/** Scheduler passes the schedule group as the source, never the individual schedule. */
const trustScheduler = trustService(
  'scheduler.amazonaws.com',
  arn('scheduler', 'schedule-group/default'),
);

const warmSteps: readonly FunctionId[] = [
  'Assess',
  'RequestApproval',
  'TakeTerm',
  'Fence',
  'ReleaseKey',
  'Verify',
  'Settle',
];

/** The functions in the vantages' VPC that no other schedule invokes. */
const rarelyInvoked: readonly FunctionId[] = ['Answer', 'Reinstate', 'SelfTest'];

export const schedulerRoles = {
  ScheduleRole: role({
    trust: [trustScheduler],
    policies: [
      inlinePolicy('work', [
        allow('StartWhatIsDue', 'lambda:InvokeFunction', [
          getArn('WatchFunction'),
          stableAlias('Watch'),
          when('Home', getArn('SurveyFunction')),
          when('HasAlertTest', getArn('AlertTestFunction')),
          when('Home', getArn('RejoinFunction')),
          when('Home', getArn('FenceTestFunction')),
          when('Home', getArn('PruneFunction')),
          when('HasSlack', getArn('AnnounceFunction')),
          when('HasRelay', getArn('RelayFunction')),
          when('HasDrills', getArn('DrillFunction')),
        ]),
        allow('KeepWhatFailed', 'sqs:SendMessage', getArn('DeadLetterQueue')),
      ]),
    ],
  }),
  // Answer trusts the approver's name in its event, so only the API may invoke its handler.
  WarmRole: role({
    condition: 'Home',
    trust: [trustScheduler],
    policies: [
      inlinePolicy('work', [
        allow('Warm', 'lambda:InvokeFunction', [
          ...warmSteps.map(stableOrLatest),
          // For the rehearsal, which the stable code may not know.
          when('HasCanaries', getArn('ReleaseKeyFunction')),
          when('HasSlack', getArn('SlackFunction')),
          ...rarelyInvoked.map((id) => when('HasVantageNetwork', warmAlias(id))),
        ]),
      ]),
    ],
  }),
  ...Object.fromEntries(rarelyInvoked.flatMap(keepActive)),
} satisfies Resources;
