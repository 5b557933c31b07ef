import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { evaluateAccess, type AccessRequest } from './ask.ts';
import { boundary, functionArn, roleArn } from './denied/names.ts';
import { account, file, resolveStack, type Stack } from './stack.ts';

/** The deployer of `baton`, with another stack `baton-prod` in the same account and Region. */

const everything = {
  SlackEnabled: 'true',
  RelayEnabled: 'true',
  DrillsEnabled: 'true',
  WatchShards: '10',
  PermissionsBoundaryArn: boundary,
};
const own = resolveStack(everything);
const neighbour = resolveStack(everything, { stack: 'baton-prod' });
const who = { role: 'DeployerRole' };
type Change = Omit<AccessRequest, 'who'>;

/** The calls that an update makes on each resource of a stack. */
const listUpdateCalls = ({ resolved }: Stack): Change[] =>
  Object.entries(resolved.resources).flatMap(([id, { Type }]) => {
    const name = resolved.ref(id);
    const on = (
      action: string,
      resource = resolved.attribute(id, 'Arn'),
      context = {},
    ): Change[] => [{ action, resource, context }];
    const tag = { 'aws:ResourceTag/baton': resolved.stack };
    const changes: Record<string, () => Change[]> = {
      'AWS::Serverless::Function': () => on('lambda:UpdateFunctionCode', undefined, tag),
      'AWS::Logs::LogGroup': () => on('logs:PutRetentionPolicy', undefined, tag),
      'AWS::Serverless::StateMachine': () => on('states:UpdateStateMachine'),
      'AWS::Serverless::HttpApi': () =>
        on(
          'apigateway:PUT',
          `arn:aws:apigateway:us-east-1::/tags/${encodeURIComponent(`arn:aws:apigateway:us-east-1::/apis/${name}`)}`,
        ),
      'AWS::SSM::Document': () =>
        on('ssm:UpdateDocument', `arn:aws:ssm:us-east-1:${account}:document/${name}`),
      'AWS::DynamoDB::GlobalTable': () => on('dynamodb:UpdateTable'),
      'AWS::SNS::Topic': () => on('sns:Subscribe', name),
      'AWS::SQS::Queue': () => on('sqs:SetQueueAttributes'),
      'AWS::Scheduler::Schedule': () => on('scheduler:UpdateSchedule'),
      'AWS::Events::Rule': () => on('events:PutTargets'),
      'AWS::CloudWatch::Alarm': () => on('cloudwatch:PutMetricAlarm'),
      'AWS::CloudWatch::CompositeAlarm': () => on('cloudwatch:DeleteAlarms'),
      'AWS::CloudWatch::Dashboard': () =>
        on('cloudwatch:PutDashboard', `arn:aws:cloudwatch::${account}:dashboard/${name}`),
      'AWS::IAM::Role': () => [
        ...on('iam:PassRole', undefined, { 'iam:PassedToService': 'lambda.amazonaws.com' }),
        ...on('iam:PutRolePolicy', undefined, { 'iam:PermissionsBoundary': boundary }),
      ],
    };
    return (changes[Type]?.() ?? []).map((change) => ({
      ...change,
      resource: change.resource.replace(/:\*$/, ''),
    }));
  });

const filterByDecision = async (
  allowed: boolean,
  changes: Change[],
  stack = own,
): Promise<string[]> => {
  const found = new Set<string>();
  for (const change of changes) {
    if ((await evaluateAccess(stack, { who, ...change })).allowed === allowed)
      found.add(change.resource);
  }
  return [...found];
};

test("can change every resource of its stack except the operators' roles", async () => {
  expect(listUpdateCalls(own).length).toBeGreaterThan(150);
  expect(await filterByDecision(false, listUpdateCalls(own))).toEqual(
    ['requester', 'approver', 'custodian', 'deployer'].map((item) => roleArn(`baton-${item}`)),
  );
});

test('can change no resource of the other stack', async () => {
  expect(await filterByDecision(true, listUpdateCalls(neighbour))).toEqual([]);
});

test('functions and log groups carry the tag that the policy requires', () => {
  const tagged = Object.values(own.resolved.resources).filter(({ Type }) =>
    /::(Function|LogGroup)$/.test(Type),
  );
  expect(new Set(tagged.map(({ Properties }) => JSON.stringify(Properties['Tags'])))).toEqual(
    new Set(['{"baton":"baton"}', '[{"Key":"baton","Value":"baton"}]']),
  );
});

test("cannot assume a function's role, invoke a function, or start a failover through an alarm", async () => {
  const resource = roleArn('baton-release-key');
  expect(
    await filterByDecision(true, [
      { action: 'iam:UpdateAssumeRolePolicy', resource },
      { action: 'iam:DeleteRole', resource },
      { action: 'iam:CreateRole', resource, context: { 'iam:PermissionsBoundary': boundary } },
      {
        action: 'lambda:AddPermission',
        resource: functionArn('answer'),
        context: { 'aws:ResourceTag/baton': 'baton' },
      },
      {
        action: 'cloudwatch:PutMetricAlarm',
        resource: `arn:aws:cloudwatch:us-east-1:${account}:alarm:baton-failover-hub-1`,
      },
    ]),
  ).toEqual([]);
  expect(
    await filterByDecision(true, [{ action: 'iam:PutRolePolicy', resource }], resolveStack()),
  ).toEqual([]);
});

test("can write artefacts only under its stack's name, where samconfig.toml puts them", async () => {
  const objects = ['baton/1a', 'baton-prod/1a', 'shop/1a', '1a'].map(
    (key) => `arn:aws:s3:::aws-sam-cli-managed-default-bucket-1/${key}`,
  );
  expect(
    await filterByDecision(
      true,
      objects.map((resource) => ({ action: 's3:PutObject', resource })),
    ),
  ).toEqual([objects[0]]);
  const config = readFileSync(join(dirname(file), 'samconfig.toml'), 'utf8');
  expect(config.match(/(?<=^s3_prefix = ).*/gm)).toEqual(config.match(/(?<=^stack_name = ).*/gm));
});

test.each(['true', 'false'])(
  'only the named pipeline role needs no MFA (CreateHumanRoles=%s)',
  async (CreateHumanRoles) => {
    const stack = resolveStack({ CreateHumanRoles, PipelineRoleArn: roleArn('pipeline') });
    const assumes = async (admin: string) =>
      (
        await evaluateAccess(stack, {
          who: { admin },
          action: 'sts:AssumeRole',
          resource: roleArn('baton-deployer'),
        })
      ).allowed;
    expect([await assumes('pipeline'), await assumes('other')]).toEqual([true, false]);
  },
);
