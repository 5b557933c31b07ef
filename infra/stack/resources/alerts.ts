/** The alert topic, the relay to on-call tools, the alert test and the dead-letter queue. */
import { alarm, batonMetric, metric, metricMath } from '../helpers/alarms.ts';
import {
  getArn,
  getAtt,
  ref,
  noValue,
  stackTags,
  sub,
  when,
  type Resources,
} from '../helpers/cloudformation.ts';
import {
  allow,
  allowItems,
  deny,
  forPrincipal,
  fromThisAccount,
  policyDocument,
  type Statement,
} from '../helpers/iam.ts';
import { lambda, retryThenDeadLetter } from '../helpers/lambda.ts';
import {
  beginAlertTest,
  describeTable,
  putItems,
  readItems,
  readSecret,
  sendDeadLetters,
  takeTopicTurn,
} from '../helpers/statements.ts';
import { invokePermission, retryPolicy, schedule, topicSubscription } from '../helpers/triggers.ts';

const withoutTls = { Bool: { 'aws:SecureTransport': 'false' } };

/** A message on the topic can close a page, so only Baton's roles and AWS services may publish. */
const denyOtherPublishers: Statement = forPrincipal(
  '*',
  deny('OnlyBaton', 'sns:Publish', ref('Topic'), {
    Bool: { 'aws:PrincipalIsAWSService': 'false' },
    ArnNotEquals: {
      'aws:PrincipalArn': [
        getArn('WatchRole'),
        when('Home', getArn('SurveyRole')),
        when('Home', getArn('StartOnAlarmRole')),
        when('Home', getArn('FailoverRole')),
        when('Home', getArn('RequestApprovalRole')),
        when('Home', getArn('ConcludeRole')),
        when('Home', getArn('TakeRequestRole')),
        when('Home', getArn('AnswerRole')),
        when('Home', getArn('SelfTestRole')),
        when('HasSlack', getArn('SlackRole')),
        when('HasAlertTest', getArn('AlertTestRole')),
      ],
    },
  }),
);

const acceptDeadLetters = (rule: 'AlarmRule' | 'EndRule'): Statement =>
  forPrincipal(
    { Service: 'events.amazonaws.com' },
    allow(rule, 'sqs:SendMessage', getArn('DeadLetterQueue'), {
      ArnEquals: { 'aws:SourceArn': getArn(rule) },
    }),
  );

export const alerts = {
  Topic: {
    Type: 'AWS::SNS::Topic',
    Properties: { DisplayName: 'Baton', KmsMasterKeyId: getArn('TableKey'), Tags: stackTags },
  },
  TopicPolicy: {
    Type: 'AWS::SNS::TopicPolicy',
    Properties: {
      Topics: [ref('Topic')],
      PolicyDocument: policyDocument([
        forPrincipal(
          { Service: 'cloudwatch.amazonaws.com' },
          allow('AlarmsOfThisAccount', 'sns:Publish', ref('Topic'), fromThisAccount),
        ),
        // Legacy requesters publish under roles whose names the stack does not know.
        when('HasLegacyRights', noValue, denyOtherPublishers),
        forPrincipal('*', deny('OnlyEncrypted', 'sns:Publish', ref('Topic'), withoutTls)),
      ]),
    },
  },
  EmailSubscription: {
    Type: 'AWS::SNS::Subscription',
    Condition: 'HasEmail',
    Properties: { TopicArn: ref('Topic'), Protocol: 'email', Endpoint: ref('AlertEmail') },
  },

  // Has access to no lease.
  ...lambda('Relay', {
    condition: 'HasRelay',
    entry: 'operators/relay.ts',
    description:
      'Forwards the alerts of the topic to pagers, chats and webhooks, and sends the heartbeat.',
    // One invocation sends a whole burst to a chat, at the chat's pace.
    timeoutSeconds: 120,
    memoryMb: 256,
    onFailure: retryThenDeadLetter(3600),
    statements: [
      // Tracks which destination has accepted which message.
      readItems(['relay', 'outbox#relay#*', 'outbox#slack', 'watcher#home', 'watcher#home#*']),
      putItems('NoteTaken', ['relay']),
      allowItems('Queue', 'dynamodb:UpdateItem', ['outbox#relay#*']),
      // Records the delivery of an alert test, without access to its code or acknowledgement.
      allowItems('NoteTest', 'dynamodb:UpdateItem', ['alert-test'], ['pk', 'id', 'relays']),
      // The heartbeat stops if nobody would receive an alert.
      allow('SeeSubscribers', 'sns:ListSubscriptionsByTopic', ref('Topic')),
      readSecret('ReadRelay', 'relay'),
      sendDeadLetters,
    ],
  }),
  RelaySubscription: topicSubscription('Relay', 'HasRelay'),
  HeartbeatSchedule: schedule({
    condition: 'HasRelay',
    description: 'Pings the heartbeat URL of the relay, if it has one and Watch is running.',
    rate: 'rate(5 minutes)',
    retry: retryPolicy(60, 1),
    target: getArn('RelayFunction'),
    input: '{"heartbeat":true}',
  }),
  RelayPermission: invokePermission('Relay', 'HasRelay', 'sns', ref('Topic')),

  ...lambda('AlertTest', {
    condition: 'HasAlertTest',
    entry: 'drills/alert-test.ts',
    description: 'Sends a test the way that alerts take; somebody acknowledges it.',
    timeoutSeconds: 15,
    memoryMb: 256,
    onFailure: retryThenDeadLetter(3600),
    statements: [
      beginAlertTest,
      // The table's age shows whether the stack is new.
      describeTable,
      takeTopicTurn,
      allow('SendTest', 'sns:Publish', ref('Topic')),
      sendDeadLetters,
    ],
  }),
  AlertTestSchedule: schedule({
    condition: 'HasAlertTest',
    description: 'Sends an alert test as often as AlertTestEvery says.',
    rate: ref('AlertTestEvery'),
    retry: retryPolicy(3600, 4),
    target: getArn('AlertTestFunction'),
  }),
  ...alarm('AlertDeliveryUntested', {
    condition: 'Home',
    description:
      'baton alert-test --status - No alert test was acknowledged for AlertTestOverdueDays ' +
      'days, or a test has gone unanswered for AlertTestAnswerHours hours. A real page might ' +
      'not arrive. Risk of two signers: no.',
    // An alarm is billed for each of its metrics, so essential monitoring joins the two in one.
    math: when(
      'FullMonitoring',
      metricMath(
        'untested',
        sub('(m1 >= ${AlertTestOverdueDays}) || (m2 >= ${AlertTestAnswerHours})'),
        [batonMetric('AlertTestAgeDays'), batonMetric('AlertTestUnansweredHours')],
      ),
      // FILL would turn a newest minute that arrives late into a healthy one, for ever.
      metricMath('untested', 'm1 >= 1', [batonMetric('AlertTestDue')]),
    ),
    minutes: 5,
    missingData: 'ignore',
    notify: 'onAlarm',
  }),

  DeadLetterQueue: {
    Type: 'AWS::SQS::Queue',
    Properties: {
      KmsMasterKeyId: getArn('TableKey'),
      MessageRetentionPeriod: 14 * 24 * 3600,
      Tags: stackTags,
    },
  },
  DeadLetterQueuePolicy: {
    Type: 'AWS::SQS::QueuePolicy',
    Properties: {
      Queues: [ref('DeadLetterQueue')],
      PolicyDocument: policyDocument([
        forPrincipal('*', deny('OnlyEncrypted', 'sqs:*', getArn('DeadLetterQueue'), withoutTls)),
        when('Home', acceptDeadLetters('AlarmRule')),
        when('HasSlack', acceptDeadLetters('EndRule')),
      ]),
    },
  },
  ...alarm('DeadLetters', {
    description:
      'baton status - An event for watch, survey, start-on-alarm, announce, relay or ' +
      'alert-test was not processed and is in the dead-letter queue. Risk of two signers: no. ' +
      'At worst, a failover did not start or an alert did not arrive.',
    metric: metric(
      'AWS/SQS',
      'ApproximateNumberOfMessagesVisible',
      { QueueName: getAtt('DeadLetterQueue', 'QueueName') },
      'Maximum',
    ),
    minutes: 1,
    missingData: 'notBreaching',
    notify: 'onAlarmAndOk',
  }),
} satisfies Resources;
