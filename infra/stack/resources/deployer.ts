/**
 * The deployer updates the stack: only its resource types, and only under its names. The first
 * deployment needs an administrator, because it creates this role. docs/reference/permissions.md lists what a
 * deployer could still abuse.
 */
import {
  arn,
  arnWithSuffix,
  getArn,
  iamArn,
  partitionArn,
  ref,
  stack,
  stackName,
  when,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, deny, managedPolicy, role, trust, trustUsers } from '../helpers/iam.ts';
import { denySecrets, parameterArnInAnyRegion } from '../helpers/statements.ts';
import type { Intrinsic } from '../helpers/values.ts';
import { deployerServicesPolicy } from './deployer-services.ts';

const roleArn = (name: string): Intrinsic => iamArn(`role/${stack}-${name}`);
const serviceRoleArns = ['*Role-*', 'release-key', 'reinstate', 'self-test'].map(roleArn);
const policyArns = iamArn(`policy/${stack}-*`);
const describeKey = [
  'kms:DescribeKey',
  'kms:GetKeyPolicy',
  'kms:GetKeyRotationStatus',
  'kms:ListResourceTags',
] as const;

export const deployer = {
  DeployerPolicy: managedPolicy({
    condition: 'Home',
    name: 'deployer',
    description: 'Updates the stack of Baton; never touches items, keys, people or nodes.',
    statements: [
      allow(
        'Stack',
        [
          'cloudformation:CreateChangeSet',
          'cloudformation:DeleteChangeSet',
          'cloudformation:DescribeChangeSet',
          'cloudformation:DescribeEvents',
          'cloudformation:DescribeStackEvents',
          'cloudformation:DescribeStackResources',
          'cloudformation:DescribeStacks',
          'cloudformation:ExecuteChangeSet',
          'cloudformation:GetTemplate',
          'cloudformation:GetTemplateSummary',
          'cloudformation:ListStackResources',
        ],
        [
          arn('cloudformation', `stack/${stack}/*`),
          // AWS::Serverless and AWS::Include.
          partitionArn('cloudformation:${AWS::Region}:aws:transform/*'),
        ],
      ),
      allow(
        'Functions',
        [
          'lambda:DeleteFunctionEventInvokeConfig',
          'lambda:GetFunction',
          'lambda:GetFunctionCodeSigningConfig',
          'lambda:GetFunctionConfiguration',
          'lambda:GetFunctionEventInvokeConfig',
          'lambda:GetFunctionRecursionConfig',
          'lambda:GetFunctionScalingConfig',
          'lambda:GetPolicy',
          'lambda:GetRuntimeManagementConfig',
          'lambda:ListTags',
          'lambda:PutFunctionEventInvokeConfig',
          'lambda:PutRuntimeManagementConfig',
          'lambda:TagResource',
          'lambda:UntagResource',
          'lambda:UpdateFunctionCode',
          'lambda:UpdateFunctionConfiguration',
          'lambda:UpdateFunctionEventInvokeConfig',
        ],
        arn('lambda', `function:${stack}-*`),
        // The tag excludes the functions of another stack whose name starts with this stack's name.
        { StringEquals: { 'aws:ResourceTag/baton': stackName } },
      ),
      allow('Keys', describeKey, [getArn('TableKey'), getArn('CustodyKey'), getArn('SecretsKey')]),
      allow(
        'TableKey',
        [
          'kms:EnableKeyRotation',
          'kms:PutKeyPolicy',
          'kms:TagResource',
          'kms:UntagResource',
          'kms:UpdateKeyDescription',
        ],
        getArn('TableKey'),
      ),
      allow(
        'SeeIam',
        [
          'iam:GetPolicy',
          'iam:GetPolicyVersion',
          'iam:GetRole',
          'iam:GetRolePolicy',
          'iam:ListAttachedRolePolicies',
          'iam:ListEntitiesForPolicy',
          'iam:ListPolicyVersions',
          'iam:ListRolePolicies',
          'iam:ListRoleTags',
        ],
        [roleArn('*'), policyArns],
      ),
      // Only within a permissions boundary: without one, writing a role's policy amounts to being
      // an administrator. CreateRole is never allowed, because a role's creator chooses whom it
      // trusts.
      when(
        'HasBoundary',
        allow('RolePolicies', ['iam:DeleteRolePolicy', 'iam:PutRolePolicy'], serviceRoleArns, {
          StringEquals: { 'iam:PermissionsBoundary': ref('PermissionsBoundaryArn') },
        }),
      ),
      allow('PassRoles', ['iam:PassRole'], serviceRoleArns, {
        StringEquals: {
          'iam:PassedToService': [
            'lambda.amazonaws.com',
            'scheduler.amazonaws.com',
            'states.amazonaws.com',
          ],
        },
      }),
      // Only an administrator may change the roles and policies of operators and nodes.
      {
        Sid: 'NeverPeopleOrNodes',
        Effect: 'Deny',
        NotAction: ['iam:Get*', 'iam:List*'],
        Resource: [
          ...['requester', 'approver', 'custodian', 'deployer'].map(roleArn),
          iamArn('role/${NodeRolePrefix}*'),
          policyArns,
        ],
      },
      // CloudFormation names a role STACK-LogicalId-RANDOM. A name with one more hyphen belongs to
      // another stack, such as STACK-prod.
      deny(
        'NeverNeighbours',
        ['iam:DeleteRolePolicy', 'iam:PassRole', 'iam:PutRolePolicy'],
        roleArn('*-*-*'),
      ),
      // Only an administrator may change these two keys.
      {
        Sid: 'NeverCustody',
        Effect: 'Deny',
        NotAction: describeKey,
        Resource: [getArn('CustodyKey'), getArn('SecretsKey')],
      },
      deny(
        'NeverItems',
        [
          'dynamodb:*Item',
          'dynamodb:DeleteTable',
          'dynamodb:ExportTableToPointInTime',
          'dynamodb:PartiQL*',
          'dynamodb:Query',
          'dynamodb:Scan',
        ],
        arnWithSuffix('LeaseTable', '*'),
      ),
      deny(
        'NeverAct',
        [
          'execute-api:Invoke',
          'iam:DeleteRolePermissionsBoundary',
          'lambda:InvokeFunction',
          'ssm:GetParametersByPath',
          'ssm:SendCommand',
          'states:RedriveExecution',
          'states:SendTaskFailure',
          'states:SendTaskHeartbeat',
          'states:SendTaskSuccess',
          'states:StartExecution',
        ],
        '*',
      ),
      denySecrets(parameterArnInAnyRegion),
    ],
  }),
  DeployerServicesPolicy: deployerServicesPolicy,
  DeployerRole: role({
    condition: 'HasDeployer',
    name: 'deployer',
    trust: [
      when('HumanRoles', trustUsers),
      when('HasPipeline', trust({ AWS: ref('PipelineRoleArn') })),
    ],
    managedPolicies: [ref('DeployerPolicy'), ref('DeployerServicesPolicy')],
  }),
} satisfies Resources;
