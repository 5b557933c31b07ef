import { call, completeTask, deniedTo, onTable, startFailover, writeTerm } from './calls.ts';
import { functionItems } from './function-items.ts';
import {
  account,
  answers,
  attributes,
  document,
  execution,
  functionArn,
  hybrid,
  instance,
  item,
  powerParameter,
  relayParameter,
  role,
  slackParameter,
  stateMachine,
  topic,
  type Denied,
} from './names.ts';

/** Calls that a function must not make, because they belong to another function or to none. */

const tagged = { 'ssm:resourceTag/baton': 'baton' };

const calls: readonly Denied[] = [
  ...deniedTo(role('Fence'), {
    'fence unfences': call('ssm:SendCommand', document('baton-rejoin')),
    'fence runs any command': call('ssm:SendCommand', document('AWS-RunShellScript')),
    'a command to a machine without the tag': call('ssm:SendCommand', instance),
    "a command to another stack's machine": call('ssm:SendCommand', instance, {
      'ssm:resourceTag/baton': 'other',
    }),
    'a command to a hybrid machine without the tag': call('ssm:SendCommand', hybrid),
    'fence opens a shell': call('ssm:StartSession', instance, tagged),
    'fence stops a machine without the tag': call('ec2:StopInstances', instance),
    "fence stops another stack's machine": call('ec2:StopInstances', instance, {
      'ec2:ResourceTag/baton': 'other',
    }),
    'fence terminates a machine': call('ec2:TerminateInstances', instance, {
      'ec2:ResourceTag/baton': 'baton',
    }),
    'fence starts a machine again': call('ec2:StartInstances', instance, {
      'ec2:ResourceTag/baton': 'baton',
    }),
    'fence reads user data': call('ec2:DescribeInstanceAttribute', instance, {
      'ec2:ResourceTag/baton': 'baton',
    }),
    'fence calls release-key past the workflow': call(
      'lambda:InvokeFunction',
      functionArn('release-key'),
    ),
  }),
  ...deniedTo(role('Rejoin'), {
    'rejoin fences': call('ssm:SendCommand', document('baton-fence')),
    'rejoin cuts power': call('ec2:StopInstances', instance, { 'ec2:ResourceTag/baton': 'baton' }),
    'rejoin starts a machine without the tag': call('ec2:StartInstances', instance),
    'rejoin presses a button': call('ssm:GetParameter', slackParameter),
  }),
  ...deniedTo(role('Assess'), {
    'assess sends a command': call('ssm:SendCommand', instance, tagged),
    'assess publishes an alert': call('sns:Publish', topic),
    "assess writes into fence's log": call(
      'logs:PutLogEvents',
      `arn:aws:logs:us-east-1:${account}:log-group:/aws/lambda/baton-fence:log-stream:x`,
    ),
    'assess deletes its log': call(
      'logs:DeleteLogGroup',
      `arn:aws:logs:us-east-1:${account}:log-group:/aws/lambda/baton-assess`,
    ),
  }),
  ...deniedTo(role('FenceTest'), {
    'a fence test reads of a machine without the tag': call(
      'ec2:DescribeInstanceAttribute',
      instance,
    ),
    'a fence test reads the secrets of the relay': call('ssm:GetParameter', relayParameter),
    'a fence test fences': call(
      'ssm:SendCommand',
      `arn:aws:ssm:us-east-1:${account}:document/baton-fence`,
    ),
  }),
  ...deniedTo(role('RequestApproval'), {
    'request-approval answers its own question': completeTask,
    'request-approval writes a lease': onTable('PutItem', item('lease#hub-1')),
    'request-approval reads another parameter': call('ssm:GetParameter', `${slackParameter}x`),
  }),
  ...deniedTo(role('TakeTerm'), { 'take-term approves': completeTask }),
  ...deniedTo(role('Survey'), {
    'survey approves': completeTask,
    'the survey reads what opens a controller': call('ssm:GetParameter', powerParameter),
  }),
  ...deniedTo(role('Console'), {
    'the console approves': completeTask,
    'the console starts a failover': startFailover,
  }),
  ...deniedTo(role('Answer'), {
    'answer starts a failover': startFailover,
    'answer stops an execution': call('states:StopExecution', execution),
    'answer reads the secrets of Slack': call('ssm:GetParameter', slackParameter),
    'answer invokes take-term, bypassing the workflow': call(
      'lambda:InvokeFunction',
      functionArn('take-term'),
    ),
  }),
  ...deniedTo(role('Slack'), {
    'slack starts a failover': startFailover,
    'slack takes the term': writeTerm('lease#hub-1'),
    'slack adds approvers': onTable('PutItem', item('config#hub-1')),
    'slack points at an old approval': onTable('PutItem', item('approvals#hub-1')),
    'slack replaces its own secrets': call('ssm:PutParameter', slackParameter),
    'slack writes the record of posted messages': onTable('PutItem', item('slack#hub-1.t1.e')),
    "slack reads another stack's secrets": call('ssm:GetParameter', `${slackParameter}-other`),
    'slack reads the secrets of the relay': call('ssm:GetParameter', relayParameter),
  }),
  ...deniedTo(role('Announce'), {
    'announce approves': onTable('PutItem', item('approval#a')),
    'announce points at another record': onTable('PutItem', item('approvals#hub-1')),
    'announce takes the term': writeTerm('lease#hub-1'),
    'announce reads a task token': onTable('GetItem', {
      ...item('approval#a'),
      'dynamodb:Select': 'ALL_ATTRIBUTES',
    }),
    'announce requests the task token by name': onTable('GetItem', {
      ...attributes('approval#a', 'id', 'token'),
      'dynamodb:Select': 'SPECIFIC_ATTRIBUTES',
    }),
    'announce reads the sealed key': onTable('GetItem', item('vault#hub-1')),
    'announce wakes an execution': completeTask,
    'announce starts failovers': startFailover,
    'announce ends failovers': call('states:StopExecution', execution),
    'announce publishes to its own topic': call('sns:Publish', topic),
    "announce reads another stack's secrets": call('ssm:GetParameter', `${slackParameter}-other`),
  }),
  ...deniedTo(role('Watch'), {
    'watch presses a button': call('ssm:GetParameter', slackParameter),
    'watch starts another workflow': call('states:StartExecution', `${stateMachine}-other`),
    'watch fences': call('ssm:SendCommand', document('baton-fence')),
    'watch stops an execution': call('states:StopExecution', execution),
    'watch approves what it started': call('execute-api:Invoke', answers),
  }),
  ...deniedTo(role('Relay'), {
    'the relay presses a button': call('ssm:GetParameter', slackParameter),
    "the relay reads another stack's destinations": call(
      'ssm:GetParameter',
      `${relayParameter}-other`,
    ),
    'the relay changes where alerts go': call('ssm:PutParameter', relayParameter),
    'the relay publishes to its own topic, in an endless loop': call('sns:Publish', topic),
    'the relay starts a failover': startFailover,
    'the relay approves': completeTask,
  }),
  ...deniedTo(role('AlertTest'), {
    'an alert test reads the secrets of the relay': call('ssm:GetParameter', relayParameter),
  }),
  ...deniedTo(role('Failover'), {
    'the workflow approves itself': call('lambda:InvokeFunction', functionArn('answer')),
    'the workflow starts a watch': call('lambda:InvokeFunction', functionArn('watch')),
    'the workflow starts another failover': startFailover,
    'the workflow reads the table itself': onTable('GetItem', item('lease#hub-1')),
  }),
  ...deniedTo(role('Schedule'), {
    'the schedule releases a key': call('lambda:InvokeFunction', functionArn('release-key')),
    'the schedule starts a failover': startFailover,
    'the schedule approves': call('lambda:InvokeFunction', functionArn('answer')),
  }),
  ...deniedTo(role('Warm'), {
    'a warm-up approves under another name': call('lambda:InvokeFunction', functionArn('answer')),
    'a warm-up starts a watch': call('lambda:InvokeFunction', functionArn('watch')),
    'a warm-up reinstates': call('lambda:InvokeFunction', functionArn('reinstate')),
    'a warm-up starts a failover': startFailover,
    'a warm-up reads the table itself': onTable('GetItem', item('lease#hub-1')),
  }),
  ...deniedTo(
    role('Schedule'),
    {
      "a vantage's schedule runs the home's survey": call(
        'lambda:InvokeFunction',
        functionArn('survey'),
      ),
    },
    'vantage',
  ),
];

export const functions: readonly Denied[] = [...functionItems, ...calls];
