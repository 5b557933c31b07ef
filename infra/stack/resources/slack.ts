/** The Slack integration: one function receives decisions, and another posts messages. */
import { alarm, batonMetric, lambdaMetrics, sumMetrics } from '../helpers/alarms.ts';
import {
  executionArns,
  getArn,
  ref,
  stateMachineArn,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, allowItems } from '../helpers/iam.ts';
import { lambda, retryThenDeadLetter } from '../helpers/lambda.ts';
import { loggedErrors } from '../helpers/logged-errors.ts';
import {
  putItems,
  readApprovals,
  readItems,
  readSecret,
  sendDeadLetters,
} from '../helpers/statements.ts';
import {
  everyMinute,
  invokePermission,
  keepWarm,
  ruleTarget,
  schedule,
  topicSubscription,
} from '../helpers/triggers.ts';
import { recordDecision } from './approvals.ts';

export const slack = {
  ...lambda('Slack', {
    condition: 'HasSlack',
    entry: 'operators/slack.ts',
    probes: true,
    description:
      "Counts the answer of a person who pressed a button in Slack or sent its dialog; Slack's " +
      'signature identifies it.',
    timeoutSeconds: 15,
    memoryMb: 512,
    errorMetric: 'SlackErrors',
    // Slack cannot sign with IAM credentials. The function verifies Slack's signature over the raw
    // body before it parses anything.
    routes: { Post: { Path: '/slack', Auth: { Authorizer: 'NONE' } } },
    statements: [
      readItems([
        'approval#*',
        'approvals#*',
        'config#*',
        'looks#*',
        'node#*',
        'slack#*',
        'batch#*#end',
      ]),
      ...recordDecision,
      readSecret('ReadSlack', 'slack'),
    ],
  }),
  WarmSlack: keepWarm('Slack', 'HasSlack', getArn('SlackFunction')),

  // Posts every alert, the outcome of each failover, and the time left for each approval. It cannot
  // approve anything: it can neither write an approval nor read its task token.
  ...lambda('Announce', {
    condition: 'HasSlack',
    entry: 'operators/announce.ts',
    description: 'Tells in Slack what happens, and keeps the messages there true.',
    timeoutSeconds: 45,
    memoryMb: 256,
    errorMetric: 'SlackErrors',
    onFailure: retryThenDeadLetter(300),
    statements: [
      readItems(['approvals#*', 'slack#*', 'config#*', 'lease#*', 'watch#*', 'outbox#slack']),
      readApprovals(['accepts', 'batch']),
      // Remembers what it has posted, to avoid duplicates.
      putItems('KeepSaid', ['slack#*']),
      allowItems('Queue', 'dynamodb:UpdateItem', ['outbox#slack']),
      allow('SeeRunning', 'states:ListExecutions', stateMachineArn),
      allow('SeeEnd', ['states:DescribeExecution', 'states:GetExecutionHistory'], executionArns),
      readSecret('ReadSlack', 'slack'),
      sendDeadLetters,
    ],
  }),
  AnnounceSubscription: topicSubscription('Announce', 'HasSlack'),
  AnnounceTopicPermission: invokePermission('Announce', 'HasSlack', 'sns', ref('Topic')),
  EndRule: {
    Type: 'AWS::Events::Rule',
    Condition: 'HasSlack',
    Properties: {
      Description: 'How a failover ended is shown in Slack.',
      EventPattern: {
        source: ['aws.states'],
        'detail-type': ['Step Functions Execution Status Change'],
        detail: {
          stateMachineArn: [stateMachineArn],
          status: ['SUCCEEDED', 'FAILED', 'TIMED_OUT', 'ABORTED'],
        },
      },
      Targets: [ruleTarget('announce', 'Announce')],
    },
  },
  EndRulePermission: invokePermission('Announce', 'HasSlack', 'events', getArn('EndRule')),
  AnnounceSchedule: schedule({
    condition: 'HasSlack',
    description: 'Shows each minute how much time is left.',
    ...everyMinute,
    target: getArn('AnnounceFunction'),
    input: '{"refresh":true}',
  }),

  // Separate from FunctionFailing, because failovers continue without Slack.
  ...alarm('SlackFailing', {
    condition: 'HasSlack',
    description:
      'baton status - The Slack functions failed or were throttled in 3 of 5 minutes, or Slack ' +
      'refuses their token or messages. Buttons may not work, and messages may be missing.' +
      ' Answer with baton approve instead. Risk ' +
      'of two signers: no.',
    math: sumMetrics('troubles', [
      loggedErrors('SlackErrors'),
      batonMetric('SlackRefused', 'Sum'),
      ...lambdaMetrics('Throttles', ['Slack', 'Announce']),
    ]),
    minutes: 5,
    breachingMinutes: 3,
    missingData: 'notBreaching',
    notify: 'onAlarm',
  }),
} satisfies Resources;
