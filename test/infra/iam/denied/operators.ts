import { openSecret } from '../requests.ts';
import {
  call,
  completeTask,
  deniedTo,
  onCustodyKey,
  onTable,
  startFailover,
  writeTerm,
} from './calls.ts';
import {
  account,
  answers,
  api,
  attributes,
  document,
  execution,
  functionArn,
  grant,
  item,
  role,
  roleArn,
  sameKey,
  sealedFor,
  powerParameter,
  slackParameter,
  stacks,
  stateMachine,
  vaulted,
  type Denied,
  requests,
} from './names.ts';

/** Calls that an operator must not make, because they belong to another role. */

const requester = role('Requester');
const approver = role('Approver');
const custodian = role('Custodian');
const deployer = role('Deployer');
const approval = `approval#${'a'.repeat(32)}`;
const selected = { 'dynamodb:Select': 'SPECIFIC_ATTRIBUTES' };
const alarm = `arn:aws:cloudwatch:us-east-1:${account}:alarm:baton-NeedsPerson`;

const requesters: readonly Denied[] = deniedTo(requester, {
  'a requester writes a list of moves': onTable('PutItem', item('batch#0123456789ab')),
  'a requester approves': call('execute-api:Invoke', answers),
  'a requester claims that a machine is off': call('ssm:GetParameter', powerParameter),
  'a requester approves in Slack for others': call('ssm:GetParameter', slackParameter),
  "a requester decrypts Slack's secrets as those of a vantage": openSecret(
    stacks.home,
    slackParameter,
  ),
  'a requester reads all parameters': call(
    'ssm:GetParametersByPath',
    slackParameter.replace('/slack', ''),
  ),
  'a requester wakes the execution': completeTask,
  'a requester fails the waiting task': call('states:SendTaskFailure', '*'),
  'a requester starts another workflow': call('states:StartExecution', `${stateMachine}2`),
  'a requester stops a failover half way': call('states:StopExecution', execution),
  'a requester changes the workflow': call('states:UpdateStateMachine', stateMachine),
  'a requester takes the term, bypassing the workflow': call(
    'lambda:InvokeFunction',
    functionArn('take-term'),
  ),
  'a requester approves under another name': call('lambda:InvokeFunction', functionArn('answer')),
  'a requester fences by hand': call('ssm:SendCommand', document('baton-fence')),
  'a requester reads the task token with the rest': onTable('GetItem', {
    ...item(approval),
    'dynamodb:Select': 'ALL_ATTRIBUTES',
  }),
  'a requester reads the task token': onTable('GetItem', {
    ...attributes(approval, 'state', 'token'),
    ...selected,
  }),
  'a requester reads without attributes in the context': onTable('GetItem', {
    ...item(approval),
    ...selected,
  }),
  'a requester reads all attributes while listing only some': onTable('GetItem', {
    ...attributes(approval, 'state'),
    'dynamodb:Select': 'ALL_ATTRIBUTES',
  }),
  'a requester reads the sealed key': onTable('GetItem', item('vault#hub-1')),
  'a requester writes the approval': onTable('PutItem', item(approval)),
  'a requester becomes an approver': onTable('PutItem', item('config#hub-1')),
  'a requester writes the lease': writeTerm('lease#hub-1', 'holder'),
  'a requester deletes the lease': onTable('DeleteItem', item('lease#hub-1')),
  'a requester erases the last alert test': onTable('DeleteItem', item('alert-test')),
  'doctor reads an unrelated document': call('ssm:GetDocument', document('baton-other')),
  'doctor silences the alarms': call('cloudwatch:DisableAlarmActions', alarm),
  'a requester deletes a planned move': onTable('DeleteItem', item('planned#hub-1')),
  'a requester reads the whole table, tokens too': onTable('Scan'),
  'a requester opens a key': onCustodyKey('Decrypt', sealedFor('2')),
  'a requester erases the count of started failovers': onTable(
    'PutItem',
    item('breaker#starts#hub'),
  ),
  "a requester deletes the breaker's suspicions": onTable('DeleteItem', item('breaker#suspicions')),
});

const approvers: readonly Denied[] = deniedTo(approver, {
  'an approver writes a list of moves': onTable('PutItem', item('batch#0123456789ab')),
  'an approver claims that a machine is off': call('ssm:GetParameter', powerParameter),
  'an approver approves in Slack for others': call('ssm:GetParameter', slackParameter),
  'an approver starts a failover': startFailover,
  'an approver redrives a failed execution': call('states:RedriveExecution', execution),
  'an approver bypasses the endpoint, which identifies the caller': completeTask,
  'an approver calls another route of the endpoint': call(
    'execute-api:Invoke',
    `${api}/$default/GET/answers`,
  ),
  'an approver calls another endpoint': call(
    'execute-api:Invoke',
    `arn:aws:execute-api:us-east-1:${account}:otherapi12/$default/POST/answers`,
  ),
  'an approver approves under another name': call('lambda:InvokeFunction', functionArn('answer')),
  'an approver writes the approval directly': onTable('PutItem', item(approval)),
  'an approver pauses': onTable('PutItem', item('pause#hub-1')),
  'an approver ends a freeze': onTable('PutItem', item('breaker#clearance')),
  'an approver lifts the limit': onTable('PutItem', item('breaker#lifted#hub')),
  'an approver plans a move': onTable('PutItem', item('planned#hub-1')),
  'an approver reads the task token': onTable('GetItem', {
    ...attributes(approval, 'token'),
    ...selected,
  }),
  'an approver changes the quorum': onTable('PutItem', item('config#hub-1')),
});

const custodians: readonly Denied[] = deniedTo(custodian, {
  'a custodian writes a list of moves': onTable('PutItem', item('batch#0123456789ab')),
  'a custodian approves in Slack for others': call('ssm:GetParameterHistory', slackParameter),
  'a custodian claims that a machine is off': call('ssm:GetParameter', powerParameter),
  'a custodian starts a failover': startFailover,
  'a custodian approves': call('execute-api:Invoke', answers),
  'a custodian wakes the execution': completeTask,
  'a custodian decrypts a sealed key': onCustodyKey('Decrypt', vaulted),
  'a key sealed for no validator': onCustodyKey('GenerateDataKey', {
    'kms:CallerAccount': account,
  }),
  'a key sealed for a node past a release': onCustodyKey('GenerateDataKey', sealedFor('9')),
  'a custodian releases a key in a later term': onCustodyKey('ReEncryptTo', {
    ...sealedFor('2'),
    ...sameKey,
  }),
  'a custodian gives a grant in a later term': onCustodyKey('CreateGrant', grant()),
  'a custodian creates a grant for the custodian role': onCustodyKey(
    'CreateGrant',
    grant({ ...sealedFor('1'), 'kms:GranteePrincipal': roleArn('baton-custodian') }),
  ),
  'a custodian changes the key policy': onCustodyKey('PutKeyPolicy'),
  'a custodian deletes the lease and enrols again': onTable('DeleteItem', item('lease#hub-1')),
  'a custodian replaces the lease': onTable('PutItem', item('lease#hub-1')),
  'a custodian plans a move': onTable('PutItem', item('planned#hub-1')),
  'a custodian disables the custody key': onCustodyKey('DisableKey'),
  "a custodian writes a node's report": onTable('PutItem', item('node#hub-1#i-1')),
  'a custodian writes an approval': onTable('PutItem', item(approval)),
});

const deployers: readonly Denied[] = [
  ...deniedTo(deployer, {
    "a deployer changes a neighbour's function": call(
      'lambda:UpdateFunctionCode',
      functionArn('prod-fence'),
      { 'aws:ResourceTag/baton': 'baton-prod' },
    ),
    'a deployer approves': completeTask,
    'a deployer answers': call('execute-api:Invoke', answers),
    'a deployer starts a failover': startFailover,
    'a deployer reads an item': onTable('GetItem', item('vault#hub-1')),
    'a deployer writes the lease': onTable('UpdateItem', item('lease#hub-1')),
    'a deployer deletes the table': onTable('DeleteTable'),
    'a deployer allows the deployer role to decrypt': onCustodyKey('PutKeyPolicy'),
    'a deployer opens a key': onCustodyKey('Decrypt', vaulted),
    'a deployer deletes the custody key': onCustodyKey('ScheduleKeyDeletion'),
    'a deployer gives a grant': onCustodyKey('CreateGrant', grant()),
    'a deployer calls release-key': call('lambda:InvokeFunction', functionArn('release-key')),
    'a deployer fences by hand': call('ssm:SendCommand', document('baton-fence')),
    'a deployer becomes a node': call('iam:UpdateAssumeRolePolicy', roleArn('baton-node-amber')),
    'a deployer becomes an approver': call('sts:AssumeRole', roleArn('baton-approver')),
    'a deployer widens what an approver may do': call(
      'iam:PutRolePolicy',
      roleArn('baton-approver'),
    ),
    'a deployer widens what a node may do': call(
      'iam:CreatePolicyVersion',
      `arn:aws:iam::${account}:policy/baton-node`,
    ),
    'a deployer passes a role to a machine': call('iam:PassRole', roleArn('baton-AssessRole-X'), {
      'iam:PassedToService': 'ec2.amazonaws.com',
    }),
    'a deployer passes an unrelated role': call('iam:PassRole', roleArn('admin'), {
      'iam:PassedToService': 'lambda.amazonaws.com',
    }),
    'a deployer creates a role outside the stack': call('iam:CreateRole', roleArn('other')),
    "a deployer changes another stack's function": call(
      'lambda:UpdateFunctionCode',
      `arn:aws:lambda:us-east-1:${account}:function:other`,
    ),
  }),
  ...deniedTo(
    { policy: 'DeployerPolicy+IAMFullAccess', name: 'somebody' },
    {
      'a deployer who may change roles becomes a node': call(
        'iam:UpdateAssumeRolePolicy',
        roleArn('baton-node-amber'),
      ),
    },
  ),
];

const both = { policy: 'RequesterPolicy+ApproverPolicy', name: 'both' };

const combined: readonly Denied[] = [
  ...deniedTo(both, {
    'a user with both policies starts a failover': call('execute-api:Invoke', requests),
    'a user with both policies approves': call('execute-api:Invoke', answers),
  }),
  ...deniedTo(
    deployer,
    {
      'a deployer creates a role without the boundary': call('iam:CreateRole', roleArn('baton-x')),
      'a deployer creates a role with a wider boundary': call(
        'iam:PutRolePolicy',
        roleArn('baton-AssessRole-X'),
        { 'iam:PermissionsBoundary': `arn:aws:iam::${account}:policy/wide` },
      ),
      'a deployer takes the boundary away': call(
        'iam:DeleteRolePermissionsBoundary',
        roleArn('baton-x'),
      ),
    },
    'bounded',
  ),
];

export const operators: readonly Denied[] = [
  ...requesters,
  ...approvers,
  ...custodians,
  ...deployers,
  ...combined,
];
