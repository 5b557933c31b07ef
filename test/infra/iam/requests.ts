import { keysIn, type Call, type Input } from '../../safety/sim/cloud/clients.ts';
import { keyId, tableName } from '../../safety/sim/node/guard-run.ts';
import type { Context, AccessRequest, Identity } from './ask.ts';
import { account, type Stack } from './stack.ts';

/** Translates an SDK call and its real input into IAM requests. One call may need several. */

type AnonymousRequest = Omit<AccessRequest, 'who'>;

const context = (value: unknown): Record<string, string> => (value ?? {}) as Record<string, string>;

/** The condition keys that KMS derives from an encryption context. */
export const contextKeys = (pairs: Readonly<Record<string, string>>): Context => ({
  'kms:EncryptionContextKeys': Object.keys(pairs),
  ...Object.fromEntries(
    Object.entries(pairs).map(([key, value]) => [`kms:EncryptionContext:${key}`, value]),
  ),
});

/** DynamoDB, SNS and SQS use the table's key on the caller's behalf. */
export const through = (
  stack: Stack,
  service: 'dynamodb' | 'sns' | 'sqs',
  action: string,
): AnonymousRequest => {
  const { region, suffix } = stack.resolved;
  return {
    action: `kms:${action}`,
    resource: stack.resolved.attribute('TableKey', 'Arn'),
    context: { 'kms:ViaService': `${service}.${region}.${suffix}`, 'kms:CallerAccount': account },
  };
};

/** SSM decrypts a parameter on the caller's behalf. */
export const openSecret = ({ resolved }: Stack, parameterArn = ''): AnonymousRequest => ({
  action: 'kms:Decrypt',
  resource: resolved.attribute('SecretsKey', 'Arn'),
  context: {
    'kms:ViaService': `ssm.${resolved.region}.${resolved.suffix}`,
    'kms:EncryptionContext:PARAMETER_ARN': parameterArn,
    'kms:CallerAccount': account,
  },
});

const tableArn = (stack: Stack): string =>
  'LeaseTable' in stack.resolved.resources
    ? stack.resolved.attribute('LeaseTable', 'Arn')
    : String(stack.resolved.parameters['HomeTableArn']);

const listItemKeys = (input: Input): string[] => {
  const keys = keysIn(input);
  if (keys.length === 0) throw new Error('a call without a key');
  return keys;
};

/** The top-level attributes in an expression, where every name is written as #name. */
const listExpressionAttributes = (input: Input): readonly string[] => {
  const names = context(input['ExpressionAttributeNames']);
  const parts = ['Condition', 'Update', 'Projection', 'Filter'].map((part) =>
    String((input[`${part}Expression`] as string | undefined) ?? ''),
  );
  return [...parts.join(' ').matchAll(/(?<![.\w])#\w+/g)].map(([name]) => names[name] ?? name);
};

const buildAttributeContext = (action: string, input: Input): Context => {
  const projected = input['ProjectionExpression'] !== undefined;
  if (['GetItem', 'BatchGetItem', 'Scan'].includes(action) && !projected) {
    return { 'dynamodb:Select': 'ALL_ATTRIBUTES' };
  }
  const all = [
    ...new Set(['pk', ...Object.keys(context(input['Item'])), ...listExpressionAttributes(input)]),
  ];
  const { ReturnValues: returned } = input;
  return {
    'dynamodb:Attributes': all,
    // AWS does not promise this key for a read of single items, so no policy may require it.
    ...(action === 'Scan' ? { 'dynamodb:Select': 'SPECIFIC_ATTRIBUTES' } : {}),
    ...(typeof returned === 'string' ? { 'dynamodb:ReturnValues': returned } : {}),
  };
};

const dynamo = (stack: Stack, { action, input }: Call): AnonymousRequest[] => {
  if ((input['TableName'] ?? Object.keys(context(input['RequestItems']))[0]) !== tableName) {
    throw new Error('another table');
  }
  if (action === 'DescribeTable') {
    return [{ action: 'dynamodb:DescribeTable', resource: tableArn(stack) }];
  }
  const batched = (input['RequestItems'] as Record<string, Input> | undefined)?.[tableName];
  const item = {
    action: `dynamodb:${action}`,
    resource: tableArn(stack),
    context: {
      ...(action === 'Scan' ? {} : { 'dynamodb:LeadingKeys': listItemKeys(input) }),
      ...buildAttributeContext(action, batched ?? input),
    },
  };
  return 'LeaseTable' in stack.resolved.resources
    ? [item, through(stack, 'dynamodb', 'Decrypt')]
    : [item];
};

const kms = (stack: Stack, { action, input }: Call): AnonymousRequest[] => {
  const used = [input['KeyId'], input['SourceKeyId'], input['DestinationKeyId']].filter(
    (item) => item !== undefined,
  );
  if (used.some((item) => item !== keyId)) throw new Error('another key');
  const resource = stack.resolved.attribute('CustodyKey', 'Arn');
  const request = (name: string, more: Context): AnonymousRequest => ({
    action: `kms:${name}`,
    resource,
    context: { 'kms:CallerAccount': account, ...more },
  });
  if (action === 'ReEncrypt') {
    const same = { 'kms:ReEncryptOnSameKey': 'true' };
    return [
      request('ReEncryptFrom', {
        ...contextKeys(context(input['SourceEncryptionContext'])),
        ...same,
      }),
      request('ReEncryptTo', {
        ...contextKeys(context(input['DestinationEncryptionContext'])),
        ...same,
      }),
    ];
  }
  if (action === 'CreateGrant') {
    const [[type, pairs] = [undefined, undefined]] = Object.entries(
      (input['Constraints'] ?? {}) as Record<string, Record<string, string>>,
    );
    return [
      request('CreateGrant', {
        'kms:GranteePrincipal': String(input['GranteePrincipal']),
        'kms:GrantOperations': input['Operations'] as string[],
        ...(type === undefined
          ? {}
          : { 'kms:GrantConstraintType': type, ...contextKeys(context(pairs)) }),
      }),
    ];
  }
  if (['DescribeKey', 'ListGrants', 'RevokeGrant'].includes(action)) return [request(action, {})];
  return [request(action, contextKeys(context(input['EncryptionContext'])))];
};

const buildArn = (stack: Stack, service: string, resource: string): string => {
  const { partition, region, account } = stack.resolved;
  return `arn:${partition}:${service}:${region}:${account}:${resource}`;
};

export const instanceArn = (stack: Stack, id: string): string =>
  id.startsWith('mi-')
    ? buildArn(stack, 'ssm', `managed-instance/${id}`)
    : buildArn(stack, 'ec2', `instance/${id}`);

const ssm = (stack: Stack, { action, input }: Call): AnonymousRequest[] => {
  if (action === 'GetParameter') {
    const resource = buildArn(stack, 'ssm', `parameter${String(input['Name'])}`);
    return [{ action: 'ssm:GetParameter', resource }, openSecret(stack, resource)];
  }
  if (action === 'GetDocument') {
    return [
      {
        action: 'ssm:GetDocument',
        resource: buildArn(stack, 'ssm', `document/${String(input['Name'])}`),
      },
    ];
  }
  if (action !== 'SendCommand') return [{ action: `ssm:${action}`, resource: '*' }];
  const tag = { 'ssm:resourceTag/baton': stack.resolved.stack };
  const machines = (input['InstanceIds'] as string[]).map((id) => ({
    action: 'ssm:SendCommand',
    resource: instanceArn(stack, id),
    context: tag,
  }));
  return [
    {
      action: 'ssm:SendCommand',
      resource: buildArn(stack, 'ssm', `document/${String(input['DocumentName'])}`),
    },
    ...machines,
  ];
};

const ec2 = (stack: Stack, { action, input }: Call): AnonymousRequest[] => {
  if (
    ['DescribeInstances', 'DescribeInstanceTypes', 'DescribeSpotInstanceRequests'].includes(action)
  ) {
    return [{ action: `ec2:${action}`, resource: '*' }];
  }
  const tag = { 'ec2:ResourceTag/baton': stack.resolved.stack };
  const ids = (input['InstanceIds'] as string[] | undefined) ?? [String(input['InstanceId'])];
  return ids.map((id) => ({
    action: `ec2:${action}`,
    resource: instanceArn(stack, id),
    context: tag,
  }));
};

const states = (_stack: Stack, { action, input }: Call): AnonymousRequest[] => {
  const found = [input['stateMachineArn'], input['executionArn']].find(
    (item) => typeof item === 'string',
  );
  return [{ action: `states:${action}`, resource: typeof found === 'string' ? found : '*' }];
};

const sns = (stack: Stack, { action }: Call): AnonymousRequest[] => [
  { action: `sns:${action}`, resource: stack.resolved.ref('Topic') },
  ...(action === 'Publish' ? [through(stack, 'sns', 'GenerateDataKey')] : []),
];

const approvals = (stack: Stack, { action }: Call): AnonymousRequest[] => [
  {
    action: `execute-api:${action}`,
    resource: buildArn(
      stack,
      'execute-api',
      `${stack.resolved.ref('ApprovalsApi')}/$default/POST/answers`,
    ),
  },
];

/**
 * The API reference allows listing alarms only on *, but the simulator's data requires an alarm
 * ARN.
 */
const cloudwatch = (stack: Stack, { action, input }: Call): AnonymousRequest[] => [
  {
    action: `cloudwatch:${action}`,
    resource: buildArn(stack, 'cloudwatch', `alarm:${String(input['AlarmNamePrefix'])}x`),
  },
];
const cloudformation = (stack: Stack, { action, input }: Call): AnonymousRequest[] => [
  {
    action: `cloudformation:${action}`,
    resource: buildArn(stack, 'cloudformation', `stack/${String(input['StackName'])}/1`),
  },
];
const scheduler = (_stack: Stack, { action }: Call): AnonymousRequest[] => [
  { action: `scheduler:${action}`, resource: '*' },
];

const lambda = (stack: Stack, { action, input }: Call): AnonymousRequest[] => [
  action === 'GetAccountSettings'
    ? { action: `lambda:${action}`, resource: '*' }
    : {
        action: `lambda:${action}Function`,
        resource: buildArn(stack, 'lambda', `function:${String(input['FunctionName'])}`),
      },
];

const iam = (_stack: Stack, { action, input }: Call): AnonymousRequest[] => [
  {
    action: `iam:${action}`,
    resource:
      action === 'GetGroup' ? `arn:aws:iam::${account}:group/${String(input['GroupName'])}` : '*',
  },
];

const translators = {
  iam,
  dynamo,
  kms,
  ssm,
  ec2,
  sfn: states,
  sns,
  approvals,
  cloudformation,
  cloudwatch,
  scheduler,
  lambda,
};

export const toAccessRequests = (stack: Stack, identity: Identity, call: Call): AccessRequest[] =>
  translators[call.service](stack, call).map((request) => ({ who: identity, ...request }));
