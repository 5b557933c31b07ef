/**
 * The two functions that start failovers automatically. Assess still decides whether they proceed.
 */
import type { ConditionName } from '../conditions.ts';
import { alarm, batonMetric, missingHeartbeat } from '../helpers/alarms.ts';
import {
  executionArns,
  getArn,
  prefixed,
  ref,
  stateMachineArn,
  sub,
  when,
  type Resource,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, allowItems, present } from '../helpers/iam.ts';
import { dropEvent, lambda, retryThenDeadLetter } from '../helpers/lambda.ts';
import {
  countStarts,
  describeClaimant,
  describeTable,
  publishAlerts,
  putItems,
  readItems,
  deferAlerts,
  recordAlerts,
  recordAttempt,
  sendDeadLetters,
  sendDocument,
  startFailover,
  tripBreaker,
  wakeGuards,
  publishToTopic,
  takeTopicTurn,
} from '../helpers/statements.ts';
import {
  everyMinute,
  invokePermission,
  ruleTarget,
  schedule,
  stableOrLatest,
} from '../helpers/triggers.ts';

/**
 * Each watcher reports counts for its own shard, and the alarms evaluate the average over all
 * watchers. `HalfOfOne` is what half a validator contributes to that average.
 */
export const watchMappings = {
  WatchShards: {
    1: { HalfOfOne: 0.5 },
    2: { HalfOfOne: 0.25 },
    5: { HalfOfOne: 0.1 },
    10: { HalfOfOne: 0.05 },
  },
};

const halfOfOneValidator = { 'Fn::FindInMap': ['WatchShards', ref('WatchShards'), 'HalfOfOne'] };

/** An invocation keeps probing until the next one takes over, so there is no gap between them. */
const shardSchedule = (shard: number, condition?: ConditionName): Resource =>
  schedule({
    condition,
    description:
      shard === 0 ? 'Starts the watch each minute.' : `Starts watcher ${shard} each minute.`,
    ...everyMinute,
    target: stableOrLatest('Watch'),
    input: sub('{"vantage":"${VantageName}","shard":' + shard + ',"shards":${WatchShards}}'),
  });

/** A vantage stack has no table of its own, and uses the home stack's. */
const homeTable = when('Home', getArn('LeaseTable'), sub('${HomeTableArn}'));

const homeExecutions = when('Home', executionArns, {
  'Fn::Join': [':execution:', { 'Fn::Split': [':stateMachine:', sub('${HomeStateMachineArn}:*')] }],
});

const ownState = sub('watch#*#${VantageName}');
const ownWatcher = sub('watcher#${VantageName}');
const ownShards = sub('watcher#${VantageName}#*');

const tableStatements = [
  allowItems('ReadItems', 'dynamodb:BatchGetItem', [
    'lease#*',
    'node#*',
    'member#*',
    'config#*',
    'fleet',
    'pause#*',
    'breaker#*',
    'history#*',
    'quarantine#*',
    'approvals##incident#*',
    // For drains, and for closing incidents. One statement must allow every key of a batch.
    'batch#*',
    'survey#*',
    ownState,
    'watch#*#home',
    ownShards,
    ownWatcher,
  ]),
  // Reads the wake-up signal that guards write.
  allow('HearBell', 'dynamodb:GetItem', homeTable, {
    'ForAllValues:StringEquals': { 'dynamodb:LeadingKeys': ['bell'] },
    Null: present('dynamodb:LeadingKeys'),
  }),
  allowItems('Remember', ['dynamodb:PutItem', 'dynamodb:DeleteItem'], [ownState]),
  // Any vantage may be the first to find a machine lost. That record is no evidence.
  allowItems('RecordIncident', 'dynamodb:PutItem', ['watch##machine*']),
  // Records the end of an execution that could not.
  recordAttempt,
  // Withdrawing a request takes its task token. Watch can neither change a request nor approve it.
  allowItems('ReadRequest', 'dynamodb:GetItem', ['approval#*', 'approvals#*']),
  wakeGuards,
  tripBreaker,
  countStarts,
  takeTopicTurn,
  // Each watcher has an item through which its next invocation takes over.
  allowItems('HandOver', 'dynamodb:UpdateItem', [ownWatcher, ownShards]),
];

/** Only the home stack drives drains. Watch can end a list of moves, but not store one. */
const drainStatements = [
  putItems('DriveDrain', ['config##drains', 'batch#*#end']),
  // A machine is safe to reboot only if no execution is on its way there, and the table is current.
  allow('ListExecutions', 'states:ListExecutions', stateMachineArn),
  describeTable,
  allowItems('ReadAdoption', 'dynamodb:GetItem', ['table']),
];

export const watch = {
  // The only function of a vantage stack. It starts failovers in the home stack.
  ...lambda('Watch', {
    entry: 'watch/watch.ts',
    probes: true,
    description: 'Probes every validator every few seconds and starts a failover on a verdict.',
    timeoutSeconds: 120,
    memoryMb: ref('WatchMemoryMb'),
    onFailure: dropEvent,
    statements: [
      ...tableStatements.map((statement) => ({ ...statement, Resource: homeTable })),
      { ...startFailover, Resource: when('Home', stateMachineArn, sub('${HomeStateMachineArn}')) },
      { ...describeClaimant, Resource: homeExecutions },
      // The action has no resource-level permissions.
      allow('WithdrawRequest', 'states:SendTaskFailure', '*'),
      // Reports a verdict, or that a chain cannot be observed.
      publishToTopic,
      when('Home', deferAlerts),
      // Pings the SSM agent of a silent holder. The document changes nothing.
      ...sendDocument('InspectDocument').map((statement) => when('Home', statement)),
      when('Home', allow('FindPing', 'ssm:ListCommands', '*')),
      ...drainStatements.map((statement) => when('Home', statement)),
    ],
    // The Home… ARNs are empty in the home stack, which does not use them.
    roleMetadata: { 'cfn-lint': { config: { ignore_checks: ['W1031', 'W1032'] } } },
  }),
  // If one watcher goes silent, the others cover its shard and WatcherSilent fires.
  WatchSchedule: shardSchedule(0),
  WatchSchedule1: shardSchedule(1, 'Shards2'),
  WatchSchedule2: shardSchedule(2, 'Shards5'),
  WatchSchedule3: shardSchedule(3, 'Shards5'),
  WatchSchedule4: shardSchedule(4, 'Shards5'),
  WatchSchedule5: shardSchedule(5, 'Shards10'),
  WatchSchedule6: shardSchedule(6, 'Shards10'),
  WatchSchedule7: shardSchedule(7, 'Shards10'),
  WatchSchedule8: shardSchedule(8, 'Shards10'),
  WatchSchedule9: shardSchedule(9, 'Shards10'),
  CanarySchedule: schedule({
    condition: 'HasCanaries',
    description: 'Lets the newest Watch look at the canaries, beside the stable one.',
    ...everyMinute,
    target: getArn('WatchFunction'),
    input: sub('{"vantage":"${VantageName}","canaries":"${CanaryValidators}"}'),
  }),
  StableWatchEvents: {
    Type: 'AWS::Lambda::EventInvokeConfig',
    Condition: 'HasCanaries',
    Properties: { FunctionName: ref('WatchFunction'), Qualifier: 'stable', ...dropEvent },
  },
  ...alarm('WatcherSilent', {
    description:
      'baton status - A watcher has completed no round for 3 minutes. If it is the only one, ' +
      'this stack detects no failure and starts no failover. With several watchers ' +
      '(WatchShards), the others cover its validators. IF DYNAMODB IS DOWN, every active-active ' +
      'validator (custody: gate) and every validator with onControlPlaneLoss: stop has stopped ' +
      'signing, and resumes when the table responds. Risk of two signers: no.',
    ...missingHeartbeat('WatchRounds', 'rounds'),
  }),
  ...alarm('ValidatorFailing', {
    condition: 'Home',
    description:
      'baton status - A validator has been failing for most of 2 minutes, longer than a ' +
      'failover takes. Its policy is watch, an approval is pending, or a failover did not ' +
      'succeed. Risk of two signers: no.',
    metric: batonMetric('FleetFailing', 'Average'),
    minutes: 2,
    threshold: halfOfOneValidator,
    missingData: 'ignore',
  }),
  ...alarm('ChainUnobservable', {
    condition: 'Home',
    description:
      'baton status - For most of 3 minutes, too few vantages could tell whether a validator ' +
      'signs. Baton treats it as alive and starts no failover for it. Risk of two signers: no.',
    metric: batonMetric('FleetUnobservable', 'Average'),
    minutes: 3,
    threshold: halfOfOneValidator,
    missingData: 'ignore',
  }),

  ...lambda('StartOnAlarm', {
    condition: 'Home',
    entry: 'watch/start-on-alarm.ts',
    description: 'Starts a failover because an alarm asks for it; Assess decides.',
    timeoutSeconds: 15,
    memoryMb: 256,
    onFailure: retryThenDeadLetter(300),
    statements: [
      readItems(['lease#*', 'config#*', 'breaker#*']),
      startFailover,
      countStarts,
      // Reports that failovers are being held back.
      ...publishAlerts,
      recordAlerts,
      sendDeadLetters,
    ],
  }),
  // A user's own alarm named STACK-failover-VALIDATOR starts a failover of that validator.
  AlarmRule: {
    Type: 'AWS::Events::Rule',
    Condition: 'Home',
    Properties: {
      Description:
        'An alarm named for a validator starts its failover, through Assess like all others.',
      EventPattern: {
        source: ['aws.cloudwatch'],
        'detail-type': ['CloudWatch Alarm State Change'],
        detail: { alarmName: [{ prefix: prefixed('failover-') }], state: { value: ['ALARM'] } },
      },
      Targets: [ruleTarget('start-on-alarm', 'StartOnAlarm')],
    },
  },
  AlarmRulePermission: invokePermission('StartOnAlarm', 'Home', 'events', getArn('AlarmRule')),
} satisfies Resources;
