import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { ask, type Question } from './ask.ts';
import { boundary, functionArn, roleArn } from './denied/names.ts';
import { account, file, stackOf, type Stack } from './stack.ts';

/** The deployer of `baton` beside a stack `baton-prod` in the same account and Region. */

const everything = {
  SlackEnabled: 'true',
  RelayEnabled: 'true',
  DrillsEnabled: 'true',
  WatchShards: '10',
  PermissionsBoundaryArn: boundary,
};
const own = stackOf(everything);
const neighbour = stackOf(everything, { stack: 'baton-prod' });
const who = { role: 'DeployerRole' };
type Change = Omit<Question, 'who'>;

/** What an update does to each resource of a stack. */
const changesOf = ({ resolved }: Stack): Change[] =>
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
    return (changes[Type]?.() ?? []).map((one) => ({
      ...one,
      resource: one.resource.replace(/:\*$/, ''),
    }));
  });

const whichAre = async (allowed: boolean, changes: Change[], stack = own): Promise<string[]> => {
  const found = new Set<string>();
  for (const change of changes) {
    if ((await ask(stack, { who, ...change })).allowed === allowed) found.add(change.resource);
  }
  return [...found];
};

test('changes every resource of its stack but the roles of people', async () => {
  expect(changesOf(own).length).toBeGreaterThan(150);
  expect(await whichAre(false, changesOf(own))).toEqual(
    ['requester', 'approver', 'custodian', 'deployer'].map((one) => roleArn(`baton-${one}`)),
  );
}, 60_000);

test('changes no resource of the neighbour', async () => {
  expect(await whichAre(true, changesOf(neighbour))).toEqual([]);
}, 60_000);

test('functions and log groups carry the tag that the policy asks for', () => {
  const tagged = Object.values(own.resolved.resources).filter(({ Type }) =>
    /::(Function|LogGroup)$/.test(Type),
  );
  expect(new Set(tagged.map(({ Properties }) => JSON.stringify(Properties['Tags'])))).toEqual(
    new Set(['{"baton":"baton"}', '[{"Key":"baton","Value":"baton"}]']),
  );
});

test('cannot become a function, nor call one, nor start a failover by an alarm', async () => {
  const resource = roleArn('baton-release-key');
  expect(
    await whichAre(true, [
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
  expect(await whichAre(true, [{ action: 'iam:PutRolePolicy', resource }], stackOf())).toEqual([]);
});

test('writes artefacts below the name of its stack, where samconfig.toml puts them', async () => {
  const objects = ['baton/1a', 'baton-prod/1a', 'shop/1a', '1a'].map(
    (key) => `arn:aws:s3:::aws-sam-cli-managed-default-bucket-1/${key}`,
  );
  expect(
    await whichAre(
      true,
      objects.map((resource) => ({ action: 's3:PutObject', resource })),
    ),
  ).toEqual([objects[0]]);
  const config = readFileSync(join(dirname(file), 'samconfig.toml'), 'utf8');
  expect(config.match(/(?<=^s3_prefix = ).*/gm)).toEqual(config.match(/(?<=^stack_name = ).*/gm));
});

test.each(['true', 'false'])(
  'the named pipeline, and no other, needs no second factor (CreateHumanRoles=%s)',
  async (CreateHumanRoles) => {
    const stack = stackOf({ CreateHumanRoles, PipelineRoleArn: roleArn('pipeline') });
    const assumes = async (admin: string) =>
      (
        await ask(stack, {
          who: { admin },
          action: 'sts:AssumeRole',
          resource: roleArn('baton-deployer'),
        })
      ).allowed;
    expect([await assumes('pipeline'), await assumes('other')]).toEqual([true, false]);
  },
);
