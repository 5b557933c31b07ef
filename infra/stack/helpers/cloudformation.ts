import type { ConditionName } from '../conditions.ts';
import type { ParameterName } from '../parameters.ts';
import type { LogicalId } from './logical-ids.ts';
import type { Intrinsic, Properties, Value } from './values.ts';

export type Resource = {
  readonly Type: `AWS::${string}::${string}`;
  /** Without a condition, the resource also exists in vantage stacks. */
  readonly Condition?: ConditionName | undefined;
  readonly DeletionPolicy?: 'Retain' | 'RetainExceptOnCreate';
  readonly UpdateReplacePolicy?: 'Retain';
  readonly Metadata?: Properties | undefined;
  readonly Properties: Properties;
};

export type Resources = Readonly<Record<string, Resource>>;

type PseudoParameter = `AWS::${'AccountId' | 'NoValue' | 'Region' | 'StackName'}`;

export const ref = (name: ParameterName | LogicalId | PseudoParameter): Intrinsic => ({
  Ref: name,
});

export const getAtt = (id: LogicalId, attribute: string): Intrinsic => ({
  'Fn::GetAtt': [id, attribute],
});

export const getArn = (id: LogicalId): Intrinsic => getAtt(id, 'Arn');

export const sub = (text: string): Intrinsic => ({ 'Fn::Sub': text });

export const noValue = ref('AWS::NoValue');

/**
 * `Fn::If`. Without `otherwise`, the property or list item is omitted if the condition is false.
 */
export const when = (
  condition: ConditionName,
  value: Value,
  otherwise: Value = noValue,
): Intrinsic => ({ 'Fn::If': [condition, value, otherwise] });

/** The stack's name as a variable, for the text given to `sub` and the ARN helpers. */
export const stack = '${AWS::StackName}';

export const stackName = ref('AWS::StackName');

export const stackTags = [{ Key: 'baton', Value: stackName }];

/** A physical name that starts with the stack's name. */
export const prefixed = (name: string): Intrinsic => sub(`${stack}-${name}`);

/** An ARN in the stack's partition. `rest` starts with the service. */
export const partitionArn = (rest: string): Intrinsic => sub('arn:${AWS::Partition}:' + rest);

/** An ARN in the stack's Region and account. */
export const arn = (service: string, resource: string): Intrinsic =>
  partitionArn(service + ':${AWS::Region}:${AWS::AccountId}:' + resource);

/** An IAM ARN in the stack's account. */
export const iamArn = (resource: string): Intrinsic =>
  partitionArn('iam::${AWS::AccountId}:' + resource);

/** The ARN of a resource, followed by a qualifier or a wildcard. */
export const arnWithSuffix = (id: LogicalId, suffix: string): Intrinsic =>
  sub('${' + id + '.Arn}' + suffix);

/**
 * Built from the name: the state machine refers to the functions, so `getArn` would be circular.
 */
export const stateMachineArn = arn('states', `stateMachine:${stack}-failover`);

export const executionArns = arn('states', `execution:${stack}-failover:*`);

export const logGroup = (name: string, condition: ConditionName | undefined): Resource => ({
  Type: 'AWS::Logs::LogGroup',
  Condition: condition,
  Properties: {
    LogGroupName: sub(name),
    RetentionInDays: ref('LogRetentionDays'),
    Tags: stackTags,
    KmsKeyId: getArn('TableKey'),
  },
});

/** Matches every log group of the stack. */
export const logGroupArns = [
  arn('logs', `log-group:/aws/lambda/${stack}-*`),
  arn('logs', `log-group:/aws/vendedlogs/*/${stack}-*`),
];

/** `{ [id]: resource }`, with the key kept in the type. */
export const define = <Id extends string>(id: Id, resource: Resource): Record<Id, Resource> =>
  ({ [id]: resource }) as Record<Id, Resource>;
