import { isWildcardOnlyAction } from '@cloud-copilot/iam-simulate';
import { describe, expect, test } from 'vitest';
import {
  toArray,
  resolveStack,
  vantageParameters,
  type Policy,
  type Stack,
  type Statement,
} from './stack.ts';

/**
 * Every wildcard in a policy is listed here with its reason. Also checks for faults that no single
 * call would reveal.
 */

const noResources = 'the action has no resource-level permissions';
const thisKey = 'in a key policy this is the key itself';
const whole = 'a denial covers every resource';

/** By policy and Sid. `*` as the policy means every function's role. */
const wholeResource: Readonly<Record<string, string>> = {
  '* Trace': noResources,
  'FenceRole FollowCommands': noResources,
  'SurveyRole SeePrincipals': noResources,
  'WatchRole FindPing': noResources,
  'RejoinRole FollowCommands': noResources,
  'FenceTestRole FollowCommands': noResources,
  'FenceTestRole SeePower': noResources,
  'FenceRole SeePower': noResources,
  'RejoinRole SeePower': noResources,
  'AnswerRole WakeExecution':
    'the action has no resource-level permissions; the task token, stored only in the approval, identifies the execution',
  'FailoverRole DeliverLog': noResources,
  'DeployerServicesPolicy WithoutResources': noResources,
  'DeployerServicesPolicy CompositeAlarms':
    'for composite alarms, CloudWatch allows these only on *',
  'RequestApprovalRole EndReplaced': 'as AnswerRole',
  'WatchRole WithdrawRequest': 'as AnswerRole',
  'SlackRole WakeExecution': 'as AnswerRole',
  'DoctorPolicy SeeMachinesAndAlarms': noResources,
  'SelfTestRole SeeMonitoring': noResources,
  'DoctorPolicy SeeSchedules': noResources,
  'DoctorPolicy SeeConcurrency': noResources,
  'DoctorPolicy SeeParameters': noResources,
  'NodePolicy NeverMeasure': noResources,
  'RequesterPolicy NeverStart': whole,
  'RequesterPolicy NeverWake': whole,
  'RequesterPolicy NeverReadByPath': whole,
  'ApproverPolicy NeverReadByPath': whole,
  'ApproverPolicy NeverStart': whole,
  'ApproverPolicy NeverWake': whole,
  'CustodianPolicy NeverAct': whole,
  'DeployerPolicy NeverAct': whole,
};

/** ARNs that contain a wildcard, by the text before the first one. */
const partResource: Readonly<Record<string, string>> = {
  'arn:aws:logs:us-east-1:123456789012:log-group:':
    'the streams of one log group, or the log groups of this stack',
  'arn:aws:states:us-east-1:123456789012:execution:baton-failover:':
    'the executions of one state machine',
  'arn:aws:ec2:us-east-1:123456789012:instance/':
    'limited by a condition to machines that carry the tag',
  'arn:aws:ssm:us-east-1:123456789012:managed-instance/':
    'limited by a condition to machines that carry the tag',
  'arn:aws:kms:us-east-1:*:key/':
    "the keys of the machines' volumes, limited by a condition to grants that EC2 creates",
  'arn:aws:execute-api:us-east-1:123456789012:': 'the whole of one API, denied',
  'arn:aws:dynamodb:us-east-1:123456789012:table/baton-':
    'the table and its backups, denied, or tables of this stack',
  'arn:aws:iam::123456789012:role/baton-': 'roles of this stack, or of nodes, denied',
  'arn:aws:iam::*:role/baton-reach-':
    'one role at any site, whose own trust policy names the caller',
  'arn:aws:iam::123456789012:policy/baton-': 'policies of this stack',
  'arn:aws:cloudformation:us-east-1:123456789012:stack/': 'one stack, whose id has a random suffix',
  'arn:aws:cloudformation:us-east-1:aws:transform/': 'the two transforms of the template',
  'arn:aws:s3:::aws-sam-cli-managed-default-':
    'the bucket of sam deploy, whose name has a random suffix',
  'arn:aws:apigateway:us-east-1::/': 'the stages and tags of one API',
  'arn:aws:lambda:us-east-1:123456789012:function:baton-': 'functions of this stack',
  'arn:aws:ssm:us-east-1:123456789012:parameter/baton/':
    'the power secrets, each named after its node; or all secrets, denied',
  'arn:aws:ssm:*:*:parameter/': 'the secrets, denied; stars keep the policy within its size limit',
  'arn:aws:execute-api:*:*:': 'the whole of one API, denied',
  'arn:aws:scheduler:us-east-1:123456789012:schedule/default/baton-': 'schedules of this stack',
  'arn:aws:events:us-east-1:123456789012:rule/baton-': 'rules of this stack',
  'arn:aws:cloudwatch:us-east-1:123456789012:alarm:baton-': 'alarms of this stack',
};

/**
 * The IAM data lists alarms as resources for these actions, but the API reference allows composite
 * alarms only on *.
 */
const compositeOnly: readonly string[] = [
  'cloudwatch:DescribeAlarms',
  'cloudwatch:PutCompositeAlarm',
];

const wholeAction: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    ['Node', 'Requester', 'Approver', 'Custodian', 'Deployer'].map((item) => [
      `${item}Policy NeverSecrets`,
      'everything about these parameters is denied',
    ]),
  ),
  'DeployerPolicy NeverItems': 'a denial; the stars keep the policy within its size limit',
  'DeployerPolicy NeverPeopleOrNodes': 'denied but for reads',
  'DeployerServicesPolicy NeverNeighbours': 'denied but for reads',
  'DeadLetterQueuePolicy OnlyEncrypted': 'everything over plain HTTP is denied',
};

const anyPrincipal: Readonly<Record<string, string>> = {
  'TopicPolicy OnlyBaton': 'denied to all principals except the roles that the condition names',
  'SecretsKey FunctionsRead': 'the roles that the condition names',
  'SecretsKey FunctionsReadVantages': 'the roles that the condition names',
  'TopicPolicy OnlyEncrypted': 'denied to all principals over plain HTTP',
  'DeadLetterQueuePolicy OnlyEncrypted': 'denied to all principals over plain HTTP',
  'TableKey ThroughServices': 'limited by a condition to this account, through the service',
  'TableKey TableGrants': 'limited by a condition to this account, through DynamoDB',
};

const home = resolveStack({ SlackEnabled: 'true', DrillsEnabled: 'true' });
const stacks: readonly [string, Stack][] = [
  ['home', home],
  ['vantage', resolveStack(vantageParameters(home.resolved))],
];

const listStatements = (
  policies: readonly Policy[],
): readonly { name: string; holder: string; statement: Statement }[] =>
  policies.flatMap(({ holder, statements }) =>
    statements.map((statement) => ({
      name: `${holder} ${statement.Sid ?? ''}`,
      holder,
      statement,
    })),
  );

const rolePolicies = ({ identity }: Stack): readonly Policy[] => [
  ...new Set(Object.values(identity).flat()),
];
const isKey = (stack: Stack, holder: string): boolean =>
  stack.resolved.resources[holder]?.Type === 'AWS::KMS::Key';

describe.each(stacks)('%s', (_, stack) => {
  const own = listStatements(rolePolicies(stack));
  const resource = listStatements(Object.values(stack.resource)).filter(
    ({ holder }) => !holder.endsWith('Role'),
  );

  test('every * resource has a reason', () => {
    const found = own.filter(({ statement }) => toArray(statement.Resource).includes('*'));
    const known = ({ name, statement }: (typeof found)[number]): boolean =>
      name in wholeResource || `* ${statement.Sid ?? ''}` in wholeResource;
    expect(found.filter((item) => !known(item)).map(({ name }) => name)).toEqual([]);
  });
  test('every wildcard in an ARN has a reason', () => {
    const stars = own
      .flatMap(({ statement }) => toArray(statement.Resource))
      .filter((arn) => arn !== '*' && arn.includes('*'));
    expect(
      stars.filter((arn) => !Object.keys(partResource).some((begin) => arn.startsWith(begin))),
    ).toEqual([]);
  });
  test('every wildcard in an action, and every NotAction, has a reason', () => {
    const all = [...own, ...resource];
    const found = all.filter(
      ({ statement }) =>
        statement.NotAction !== undefined ||
        toArray(statement.Action).some((action) => action.includes('*')),
    );
    expect(
      found
        .filter(({ name }) => !(name in wholeAction) && name !== 'DeployerPolicy NeverCustody')
        .map(({ name }) => name),
    ).toEqual([]);
    expect(
      own.filter(
        ({ statement }) => statement.NotAction !== undefined && statement.Effect === 'Allow',
      ),
    ).toEqual([]);
  });
  test('every * principal has a reason', () => {
    const open = resource.filter(({ statement }) =>
      JSON.stringify(statement.Principal).includes('"*"'),
    );
    expect(open.filter(({ name }) => !(name in anyPrincipal)).map(({ name }) => name)).toEqual([]);
    expect(open.filter(({ statement }) => statement.Condition === undefined)).toEqual([]);
  });
  test(`a key policy is about ${thisKey}`, () => {
    const keys = resource.filter(({ holder }) => isKey(stack, holder));
    expect(keys.filter(({ statement }) => statement.Resource !== '*')).toEqual([]);
    expect(keys.length).toBeGreaterThan(5);
  });
  test('every action exists', async () => {
    const all = [...own, ...resource].flatMap(({ statement }) => [
      ...toArray(statement.Action),
      ...toArray(statement.NotAction),
    ]);
    for (const action of new Set(all.filter((item) => !item.includes('*')))) {
      const [service = '', name = ''] = action.split(':');
      expect([action, await isWildcardOnlyAction(service, name).then(() => 'known')]).toEqual([
        action,
        'known',
      ]);
    }
  });
  test('an action is allowed on * exactly when it has no resource-level permissions', async () => {
    const wrong: string[] = [];
    for (const { name, statement } of own.filter(
      ({ statement: { Effect } }) => Effect === 'Allow',
    )) {
      for (const action of toArray(statement.Action)) {
        const [service = '', call = ''] = action.split(':');
        const onStar =
          compositeOnly.includes(action) || (await isWildcardOnlyAction(service, call));
        if (onStar !== (statement.Resource === '*')) wrong.push(`${name} ${action}`);
      }
    }
    expect(wrong).toEqual([]);
  });
  test('items are accessible only by key', () => {
    const items = own.filter(
      ({ statement }) =>
        statement.Effect === 'Allow' &&
        toArray(statement.Action).some((action) => /dynamodb:\w+Item$/.test(action)),
    );
    const keyed = ({ statement }: (typeof items)[number]): boolean =>
      statement.Condition?.['Null']?.['dynamodb:LeadingKeys'] === 'false' &&
      Object.entries(statement.Condition).some(
        ([operator, conditions]) =>
          operator.startsWith('ForAllValues:') && 'dynamodb:LeadingKeys' in conditions,
      );
    expect(items.filter((item) => !keyed(item)).map(({ name }) => name)).toEqual([]);
  });
  test('every ForAllValues condition has a Null check', () => {
    const loose = [...own, ...resource].flatMap(({ name, statement }) =>
      Object.entries(statement.Condition ?? {})
        .filter(([operator]) => operator.startsWith('ForAllValues:'))
        .flatMap(([, conditions]) => Object.keys(conditions))
        .filter(
          (key) =>
            !Object.keys(statement.Condition?.['Null'] ?? {}).some(
              (known) =>
                known === key ||
                (key === 'kms:EncryptionContextKeys' && known.startsWith('kms:EncryptionContext:')),
            ),
        )
        .map((key) => `${name} ${key}`),
    );
    expect(loose).toEqual([]);
  });
  test('every statement has a unique Sid, and every policy is within the size limit', () => {
    for (const { holder, statements } of rolePolicies(stack)) {
      const names = statements.map(({ Sid }) => Sid ?? '');
      expect([
        holder,
        names.filter((name, index) => name === '' || names.indexOf(name) !== index),
      ]).toEqual([holder, []]);
      const limit = holder.endsWith('Role') ? 10_240 : 6_144;
      expect([
        holder,
        JSON.stringify({ Version: '2012-10-17', Statement: statements }).length < limit,
      ]).toEqual([holder, true]);
    }
  });
});

test('no listed reason is stale', () => {
  const names = listStatements([...rolePolicies(home), ...Object.values(home.resource)]);
  const sids = new Set(names.flatMap(({ name, statement }) => [name, `* ${statement.Sid ?? ''}`]));
  const listed = [wholeResource, wholeAction, anyPrincipal].flatMap((list) => Object.keys(list));
  expect(listed.filter((name) => !sids.has(name))).toEqual([]);
  const arns = names
    .flatMap(({ statement }) => toArray(statement.Resource))
    .filter((arn) => arn !== '*' && arn.includes('*'));
  expect(
    Object.keys(partResource).filter((begin) => !arns.some((arn) => arn.startsWith(begin))),
  ).toEqual([]);
});

test('no role can both start and approve', () => {
  const allowed = (id: string, action: string): boolean =>
    (home.identity[id] ?? []).some(({ statements }) =>
      statements.some(
        ({ Effect, Action }) => Effect === 'Allow' && toArray(Action).includes(action),
      ),
    );
  const roles = Object.keys(home.identity);
  const approvalActions = ['states:SendTaskSuccess', 'execute-api:Invoke'];
  expect(
    roles.filter(
      (id) =>
        allowed(id, 'states:StartExecution') &&
        approvalActions.some((action) => allowed(id, action)),
    ),
    // Only on the route for throwaway validators: see denied/self-test.ts.
  ).toEqual(['SelfTestRole']);
  expect(roles.filter((id) => allowed(id, 'states:SendTaskSuccess'))).toEqual([
    'AnswerRole',
    'SlackRole',
  ]);
  expect(roles.filter((id) => allowed(id, 'states:StartExecution')).sort()).toEqual([
    'DrillRole',
    'SelfTestRole',
    'StartOnAlarmRole',
    'TakeRequestRole',
    'WatchRole',
  ]);
  expect(roles.filter((id) => allowed(id, 'execute-api:Invoke'))).toEqual([
    'SelfTestRole',
    'RequesterPolicy',
    'RequesterRole',
    'ApproverPolicy',
    'ApproverRole',
  ]);
  expect(roles.filter((id) => allowed(id, 'kms:CreateGrant'))).toEqual([
    'RejoinRole',
    'ReleaseKeyRole',
    'ReinstateRole',
    'CustodianPolicy',
    'CustodianRole',
  ]);
  // The policy of SecretsKey limits this to the vantages' credentials.
  const decryptable = Object.values(home.identity)
    .flatMap((policies) => policies.flatMap(({ statements }) => statements))
    .filter(({ Effect, Action }) => Effect === 'Allow' && toArray(Action).includes('kms:Decrypt'))
    .flatMap(({ Resource }) => toArray(Resource));
  expect(new Set(decryptable)).toEqual(new Set([home.resolved.attribute('SecretsKey', 'Arn')]));
});

test.each([
  ['cn-north-1', /arn:aws:|us-east-1|(?<!\/sso\.)amazonaws\.com(?!\.cn)/],
  ['us-gov-west-1', /arn:aws:|us-east-1/],
  ['eu-west-1', /us-east-1/],
])('in %s no ARN or endpoint belongs to another partition', (region, elsewhere) => {
  const { identity, resource } = resolveStack({}, { region });
  const statements = listStatements([
    ...Object.values(identity).flat(),
    ...Object.values(resource),
  ]).map(({ name, statement }) => {
    // Service principals have the same name in every partition, except for CloudWatch Logs, whose
    // name includes the Region.
    const { Principal: principal, ...rest } = statement;
    const services = JSON.stringify(principal ?? '').replaceAll(/"\w+\.amazonaws\.com"/g, '""');
    return [
      name,
      JSON.stringify(rest).replaceAll(/"(lambda|scheduler|states)\.amazonaws\.com"/g, '""') +
        services,
    ] as const;
  });
  expect(statements.filter(([, text]) => elsewhere.test(text))).toEqual([]);
});
