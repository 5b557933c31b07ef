/** Scheduled drills, which move a validator to a standby and back. */
import { alarm, batonMetric } from '../helpers/alarms.ts';
import { getArn, ref, stateMachineArn, type Resources } from '../helpers/cloudformation.ts';
import { allow } from '../helpers/iam.ts';
import { lambda, retryThenDeadLetter } from '../helpers/lambda.ts';
import {
  describeClaimant,
  readApprovals,
  readItems,
  sendDeadLetters,
  describeTable,
} from '../helpers/statements.ts';
import { retryPolicy, schedule } from '../helpers/triggers.ts';

export const drills = {
  ...lambda('Drill', {
    condition: 'HasDrills',
    entry: 'drills/drill.ts',
    description: 'Starts a drill when one is due and nothing else happens; Assess decides.',
    timeoutSeconds: 60,
    memoryMb: 512,
    onFailure: retryThenDeadLetter(300),
    statements: [
      readItems([
        'lease#*',
        'node#*',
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
        'table',
      ]),
      readApprovals(),
      describeClaimant,
      describeTable,
      // Checks that no execution is running before it starts a drill.
      allow('StartDrill', ['states:ListExecutions', 'states:StartExecution'], stateMachineArn),
      sendDeadLetters,
    ],
  }),
  DrillSchedule: schedule({
    condition: 'HasDrills',
    description: 'Asks every ten minutes whether a drill is due.',
    rate: 'rate(10 minutes)',
    retry: retryPolicy(300, 1),
    target: getArn('DrillFunction'),
  }),
  ...alarm('DrillOverdue', {
    condition: 'Home',
    description:
      'baton switchover VALIDATOR - A validator has not changed its holder for ' +
      'DrillOverdueDays days, so its failover is untested. Plan a switchover during working ' +
      'hours. Risk of two signers: no.',
    metric: batonMetric('DrillAgeDays'),
    minutes: 5,
    threshold: ref('DrillOverdueDays'),
    missingData: 'ignore',
    notify: 'onAlarm',
  }),
} satisfies Resources;
