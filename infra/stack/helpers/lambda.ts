import { basename } from 'node:path';
import type { ConditionName } from '../conditions.ts';
import {
  arn,
  getArn,
  logGroup,
  prefixed,
  ref,
  stack,
  when,
  type Resource,
} from './cloudformation.ts';
import { allow, deny, inlinePolicy, role, trust, type Statements } from './iam.ts';
import { errorFilter, type ErrorMetric } from './logged-errors.ts';
import type { FunctionId } from './logical-ids.ts';
import { readVantageSecrets } from './statements.ts';
import type { Intrinsic, Properties } from './values.ts';

interface LambdaOptions {
  /** Without a condition, the function also exists in vantage stacks. */
  readonly condition?: ConditionName;
  /** The handler's file, relative to functions/. Its base name is also the function's name. */
  readonly entry: `${string}.ts`;
  readonly description: string;
  readonly timeoutSeconds: number;
  readonly memoryMb: number | Intrinsic;
  /** The calls that the function makes, and no others. Logging and tracing are added. */
  readonly statements: Statements;
  /** Serves POST requests to these paths of ApprovalsApi. Each key is part of a logical id. */
  readonly routes?: Readonly<Record<string, { readonly Path: string; readonly Auth?: Properties }>>;
  /** Environment variables besides those that every function has. */
  readonly variables?: Properties;
  /** What Lambda does when an asynchronous invocation fails. */
  readonly onFailure?: Properties;
  /**
   * Counts the function's errors. The default fires FunctionFailing, unless `onFailure` fires
   * DeadLetters. Null for a function that only shows something to an operator, who sees its errors.
   */
  readonly errorMetric?: ErrorMetric | null;
  /** Runs in PowerSubnetIds, if that parameter is set. */
  readonly inPowerNetwork?: true;
  /** Sends requests to vantages: reads their credentials, and runs in VantageSubnetIds if set. */
  readonly probes?: true;
  /** Names the role after the function, so that a key policy can refer to it by name. */
  readonly namedRole?: true;
  readonly roleMetadata?: Properties;
}

/** Keeps an event that failed every attempt, which fires DeadLetters. Needs `sendDeadLetters`. */
export const retryThenDeadLetter = (maxAgeSeconds: number): Properties => ({
  MaximumEventAgeInSeconds: maxAgeSeconds,
  MaximumRetryAttempts: 2,
  DestinationConfig: { OnFailure: { Type: 'SQS', Destination: getArn('DeadLetterQueue') } },
});

/** For a function that runs again in a minute anyway. Queued events would arrive in a burst. */
export const dropEvent = { MaximumEventAgeInSeconds: 60, MaximumRetryAttempts: 0 };

const esbuild = (entry: string): Properties => ({
  BuildMethod: 'esbuild',
  BuildProperties: {
    EntryPoints: [entry],
    Format: 'esm',
    OutExtension: ['.js=.mjs'],
    Target: 'node24',
    MainFields: 'module,main',
    Minify: true,
    Sourcemap: true,
    // The SDK loads these only to sign in with a profile or a token file. Lambda uses neither.
    External: ['@aws-sdk/credential-provider-sso', '@aws-sdk/nested-clients'],
    Banner: [
      "js=import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
    ],
  },
});

const httpEvents = (routes: NonNullable<LambdaOptions['routes']>): Properties =>
  Object.fromEntries(
    Object.entries(routes).map(([name, route]) => [
      name,
      { Type: 'HttpApi', Properties: { ApiId: ref('ApprovalsApi'), Method: 'POST', ...route } },
    ]),
  );

type Network = 'Power' | 'Vantage';

const vpcConfig = (network: Network): Intrinsic =>
  when(`Has${network}Network`, {
    SubnetIds: ref(`${network}SubnetIds`),
    SecurityGroupIds: ref(`${network}SecurityGroupIds`),
  });

/**
 * The Lambda service uses the function's role to create its network interfaces, and these actions
 * cannot be limited to resources. They are therefore denied to the function's own code.
 */
const networkPolicy = (name: string, network: Network): Intrinsic => {
  const actions = [
    'ec2:AssignPrivateIpAddresses',
    'ec2:CreateNetworkInterface',
    'ec2:DeleteNetworkInterface',
    'ec2:DescribeNetworkInterfaces',
    'ec2:DescribeSubnets',
    'ec2:UnassignPrivateIpAddresses',
  ] as const;
  const fromCode = {
    ArnEquals: { 'lambda:SourceFunctionArn': arn('lambda', `function:${stack}-${name}`) },
  };
  const statements = [allow('Attach', actions, '*'), deny('NotByItsCode', actions, '*', fromCode)];
  return when(`Has${network}Network`, inlinePolicy('network', statements));
};

type LambdaResources<Id extends FunctionId> = Record<
  `${Id}${'Function' | 'Logs' | 'Role'}`,
  Resource
>;

/** A function with its own log group and its own role. */
export const lambda = <Id extends FunctionId>(
  id: Id,
  options: LambdaOptions,
): LambdaResources<Id> => {
  const { condition, entry, routes, variables, inPowerNetwork, probes } = options;
  const network = (inPowerNetwork && 'Power') ?? (probes && 'Vantage');
  const name = basename(entry, '.ts');
  const hasDeadLetters = options.onFailure?.['DestinationConfig'] !== undefined;
  const { errorMetric = hasDeadLetters ? null : 'FunctionErrors' } = options;
  const handler: Resource = {
    Type: 'AWS::Serverless::Function',
    Condition: condition,
    Metadata: esbuild(entry),
    Properties: {
      FunctionName: prefixed(name),
      Description: options.description,
      Handler: `${name}.handler`,
      Role: getArn(`${id}Role`),
      VpcConfig: network && vpcConfig(network),
      Timeout: options.timeoutSeconds,
      MemorySize: options.memoryMb,
      Environment: variables && { Variables: variables },
      Events: routes && httpEvents(routes),
      EventInvokeConfig: options.onFailure,
      LoggingConfig: { LogGroup: ref(`${id}Logs`) },
    },
  };
  const policy = inlinePolicy('work', [
    ...options.statements,
    ...(probes ? [readVantageSecrets] : []),
    allow('OwnLog', ['logs:CreateLogStream', 'logs:PutLogEvents'], getArn(`${id}Logs`)),
    // X-Ray has no resource-level permissions.
    allow('Trace', ['xray:PutTraceSegments', 'xray:PutTelemetryRecords'], '*'),
  ]);
  return {
    [`${id}Function`]: handler,
    [`${id}Logs`]: logGroup(`/aws/lambda/${stack}-${name}`, condition),
    ...(errorMetric && { [`${id}ErrorFilter`]: errorFilter(id, errorMetric, condition) }),
    [`${id}Role`]: role({
      condition,
      name: options.namedRole && name,
      metadata: options.roleMetadata,
      trust: [trust({ Service: 'lambda.amazonaws.com' })],
      policies: network ? [policy, networkPolicy(name, network)] : [policy],
    }),
  } as LambdaResources<Id>;
};
