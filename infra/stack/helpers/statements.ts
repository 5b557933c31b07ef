/** Policy statements that several roles share. */
import {
  arn,
  executionArns,
  getArn,
  partitionArn,
  ref,
  stack,
  stackName,
  stateMachineArn,
  sub,
  when,
} from './cloudformation.ts';
import { allow, allowItems, allowProjection, deny, present, type Statement } from './iam.ts';
import type { Intrinsic } from './values.ts';

export const readItems = (keys: readonly string[]): Statement =>
  allowItems('ReadItems', 'dynamodb:GetItem', keys);

/** A scan that returns only the items' keys. */
export const listItemNames = allow('ListIds', 'dynamodb:Scan', getArn('LeaseTable'), {
  'ForAllValues:StringEquals': { 'dynamodb:Attributes': ['pk'] },
  StringEquals: { 'dynamodb:Select': 'SPECIFIC_ATTRIBUTES' },
  Null: present('dynamodb:Attributes'),
});

export const putItems = (sid: string, keys: readonly string[]): Statement =>
  allowItems(sid, 'dynamodb:PutItem', keys);

/** Allows one lease transition: the attributes that every transition writes, plus its own. */
export const writeLease = (attributes: readonly string[]): Statement =>
  allowItems(
    'WriteLease',
    'dynamodb:UpdateItem',
    ['lease#*'],
    ['pk', 'validator', 'attempt', 'version', 'term', 'phase', 'claim', ...attributes],
  );

/** Reads approvals without their task token, which would let the reader resume the execution. */
export const readApprovals = (extraAttributes: readonly string[] = []): Statement =>
  allowProjection(
    'ReadApprovals',
    ['approval#*'],
    [
      'pk',
      'id',
      'purpose',
      'validator',
      'execution',
      'planHash',
      'term',
      'node',
      'requester',
      'approvers',
      'quorum',
      'state',
      'decisions',
      'createdAtMs',
      'expiresAtMs',
      'sentence',
      ...extraAttributes,
      'version',
    ],
  );

/**
 * Detects a restored table, which counts as a different table: no key is released until every node
 * uses it. Also shows whether the table's replicas are strongly consistent.
 */
export const describeTable = allow('SeeTable', 'dynamodb:DescribeTable', getArn('LeaseTable'));

/** Wakes the guards. The attribute `call` has no effect on who may sign. */
export const wakeGuards = allowItems(
  'CallGuards',
  'dynamodb:UpdateItem',
  ['lease#*'],
  ['pk', 'call'],
);

/** Counts the automatic failovers of each chain. */
export const countStarts = putItems('CountStarts', ['breaker#starts#*']);

/** Writes the journal of a validator's executions. */
export const recordAttempt = putItems('NoteAttempt', ['history#*#attempts']);

/** Trips the circuit breaker for the fleet. Clearing it is a write to a different item. */
export const tripBreaker = putItems('Freeze', ['breaker#suspicions']);

/** A write to the lease drops the fence evidence, so the vote in that evidence is logged first. */
export const logVotes = putItems('LogVotes', ['signed#*']);

/** Starts an alert test, but cannot write its acknowledgement. */
export const beginAlertTest = allowItems(
  'BeginTest',
  'dynamodb:UpdateItem',
  ['alert-test'],
  ['pk', 'id', 'code', 'sentAtMs', 'by', 'unansweredSinceMs', 'relays'],
);

/** Checks whether the execution that claims a lease is still running. */
export const describeClaimant = allow('SeeClaim', 'states:DescribeExecution', executionArns);

export const startFailover = allow('StartFailover', 'states:StartExecution', stateMachineArn);

/** Takes a turn under the limit on the rate of messages. */
export const takeTopicTurn = allowItems(
  'TakeTurn',
  'dynamodb:UpdateItem',
  ['topic#*'],
  ['pk', 'firstMs', 'nextMs'],
);
/** A role with this statement must also be listed in TopicPolicy. */
export const publishToTopic = allow('TellPeople', 'sns:Publish', ref('Topic'));
export const publishAlerts = [takeTopicTurn, publishToTopic];

/** For functions/alerts/send-alert.ts. */
export const recordAlerts = allowItems(
  'RecordAlerts',
  ['dynamodb:GetItem', 'dynamodb:PutItem'],
  ['watch##alert#*#home'],
);
/** For functions/alerts/deferred-alerts.ts. */
export const deferAlerts = allowItems(
  'DeferAlerts',
  ['dynamodb:GetItem', 'dynamodb:UpdateItem'],
  ['outbox#topic'],
);

export const sendDeadLetters = allow(
  'KeepFailedEvents',
  'sqs:SendMessage',
  getArn('DeadLetterQueue'),
);

export type DocumentId = `${'Fence' | 'Rejoin' | 'Inspect'}Document`;

/** IAM authorizes SendCommand twice: once for the document and once for the machine. */
export const sendDocument = (id: DocumentId): Statement[] => [
  allow('SendThisDocument', 'ssm:SendCommand', arn('ssm', 'document/${' + id + '}')),
  allow(
    'ToMachinesOfThisStack',
    'ssm:SendCommand',
    [arn('ec2', 'instance/*'), arn('ssm', 'managed-instance/*')],
    { StringEquals: { 'ssm:resourceTag/baton': stackName } },
  ),
];

export const parameterArn = (name: string): Intrinsic => arn('ssm', `parameter/${stack}/${name}`);

export const parameterArnInAnyRegion = (name: string): Intrinsic =>
  partitionArn(`ssm:*:*:parameter/${stack}/${name}`);

/** A role with this statement must also be listed in the policy of SecretsKey. */
export const readSecret = (sid: string, name: 'slack' | 'relay'): Statement =>
  allow(sid, 'ssm:GetParameter', [parameterArn(name), parameterArn(`${name}.moving`)]);

/** The credentials of RPC providers. A role with this statement also needs SecretsKey. */
export const readVantageSecrets = allow(
  'ReadVantageSecrets',
  'ssm:GetParameter',
  parameterArn('vantage/*'),
);

/**
 * With access to these parameters, a caller could approve in Slack under any name, close pages, or
 * fake the confirmation that a machine is off.
 */
export const denySecrets = (toArn: (name: string) => Intrinsic): Statement =>
  deny('NeverSecrets', 'ssm:*Parameter*', ['slack*', 'relay*', 'power/*'].map(toArn));

/**
 * Reaches nodes in other accounts and Regions, where infra/templates/reach.yaml creates the role.
 */
export const assumeReachRole = (purpose: 'fence' | 'fence-test' | 'rejoin' | 'doctor'): Statement =>
  allow('Reach', 'sts:AssumeRole', partitionArn(`iam::*:role/${stack}-reach-*-${purpose}`));

export const anyKeyArn = sub('arn:${AWS::Partition}:kms:*:*:key/*');

export const signingKeyArns = when('ManySigningKeys', anyKeyArn, ref('SigningKeyArns'));
