import type { Context } from '../ask.ts';
import { contextKeys } from '../requests.ts';
import { call, deniedTo, onCustodyKey, type Call } from './calls.ts';
import {
  account,
  grant,
  queue,
  roleArn,
  sameKey,
  sealedFor,
  stateMachine,
  tableKey,
  topic,
  vaulted,
  type Denied,
  metrics,
} from './names.ts';

/**
 * Denied calls by administrators and by services that act for another account, and denied attempts
 * to assume a role.
 */

const admin = { admin: 'administrator' };
const assume = (name: string, context: Context): Call =>
  call('sts:AssumeRole', roleArn(name), context);
const withMfa = { 'aws:MultiFactorAuthPresent': 'true' };

export const others: readonly Denied[] = [
  ...deniedTo(
    {
      admin:
        'aws-reserved/sso.amazonaws.com/eu-west-1/AWSReservedSSO_AdministratorAccess_0123456789abcdef',
    },
    {
      'an administrator of IAM Identity Center seals a key': onCustodyKey(
        'GenerateDataKey',
        vaulted,
      ),
    },
  ),
  ...deniedTo(admin, {
    'an administrator opens a released key': onCustodyKey('Decrypt', sealedFor('2')),
    'an administrator opens a sealed key': onCustodyKey('Decrypt', vaulted),
    'an administrator gives a grant': onCustodyKey('CreateGrant', grant()),
    'an administrator moves a sealed key': onCustodyKey('ReEncryptFrom', {
      ...vaulted,
      ...sameKey,
    }),
    'an administrator seals a key': onCustodyKey('GenerateDataKey', vaulted),
    "an administrator uses the table's key past the table": call('kms:Decrypt', tableKey, {
      'kms:CallerAccount': account,
    }),
    "another service uses the table's key": call('kms:Decrypt', tableKey, {
      'kms:CallerAccount': account,
      'kms:ViaService': 'lambda.us-east-1.amazonaws.com',
    }),
    "another account uses the table's key through DynamoDB": call('kms:Decrypt', tableKey, {
      'kms:CallerAccount': '999999999999',
      'kms:ViaService': 'dynamodb.us-east-1.amazonaws.com',
    }),
    "a user creates a grant on the table's key that is not for DynamoDB": call(
      'kms:CreateGrant',
      tableKey,
      {
        'kms:CallerAccount': account,
        'kms:ViaService': 'dynamodb.us-east-1.amazonaws.com',
        'kms:GrantIsForAWSResource': 'false',
      },
    ),
    'an administrator closes a page': call('sns:Publish', topic),
    'a role from another role, under a name of choice': assume('baton-approver', {
      ...withMfa,
      'sts:RoleSessionName': 'somebody',
    }),
  }),
  ...deniedTo(
    { admin: 'baton-release-key-2' },
    { 'a role with nearly the right name gives a grant': onCustodyKey('CreateGrant', grant()) },
  ),
  ...deniedTo(
    { service: 'cloudwatch.amazonaws.com' },
    {
      "another account's alarm uses the key": call('kms:GenerateDataKey', tableKey, {
        'aws:SourceAccount': '999999999999',
      }),
      "another account's alarm publishes to the topic": call('sns:Publish', topic, {
        'aws:SourceAccount': '999999999999',
      }),
    },
  ),
  ...deniedTo(
    { service: 'events.amazonaws.com' },
    {
      'another rule fills the queue': call('sqs:SendMessage', queue, {
        'aws:SourceArn': `arn:aws:events:us-east-1:${account}:rule/other`,
      }),
    },
  ),
  ...deniedTo(
    { service: 'logs.us-east-1.amazonaws.com' },
    {
      'another log group uses the key': call(
        'kms:Decrypt',
        tableKey,
        contextKeys({
          'aws:logs:arn': `arn:aws:logs:us-east-1:${account}:log-group:/aws/lambda/other`,
        }),
      ),
    },
  ),
  ...deniedTo(
    { policy: 'NodePolicy+CloudWatchAgentServerPolicy', name: 'baton-node-amber' },
    {
      'a node quiets an alarm': call('cloudwatch:PutMetricData', metrics, {
        'cloudwatch:namespace': 'Baton',
      }),
    },
  ),
  ...deniedTo(
    { role: 'WatchRole' },
    { 'a message over plain HTTP': call('sns:Publish', topic, { 'aws:SecureTransport': 'false' }) },
  ),
  ...deniedTo(
    { user: 'robin' },
    {
      'a role without a second factor': assume('baton-requester', {
        'sts:RoleSessionName': 'robin',
      }),
      "a session under another user's name": assume('baton-approver', {
        ...withMfa,
        'sts:RoleSessionName': 'alex',
      }),
    },
  ),
  ...deniedTo(
    { service: 'states.amazonaws.com' },
    {
      "another workflow assumes the workflow's role": call('sts:AssumeRole', 'FailoverRole', {
        'aws:SourceAccount': account,
        'aws:SourceArn': `${stateMachine}-other`,
      }),
    },
  ),
  ...deniedTo(
    { service: 'scheduler.amazonaws.com' },
    {
      "another account's schedule assumes the schedule's role": call(
        'sts:AssumeRole',
        'ScheduleRole',
        {
          'aws:SourceAccount': '999999999999',
          'aws:SourceArn': 'arn:aws:scheduler:us-east-1:999999999999:schedule-group/default',
        },
      ),
    },
  ),
  ...deniedTo(
    { service: 'ec2.amazonaws.com' },
    { "a machine assumes a function's role": call('sts:AssumeRole', 'ReleaseKeyRole') },
  ),
];
