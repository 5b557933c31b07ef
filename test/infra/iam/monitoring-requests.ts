import type { Call } from '../../../local/aws/server.ts';
import type { AccessRequest, Identity } from './ask.ts';
import { account, type Stack } from './stack.ts';

/** Translates calls to CloudWatch and CloudWatch Logs, and by them, into IAM requests. */

const buildArn = ({ resolved }: Stack, service: string, resource: string): string =>
  `arn:${resolved.partition}:${service}:${resolved.region}:${resolved.account}:${resource}`;

/** The operation on a log group's key that each action needs. */
const keyActions: Readonly<Record<string, string>> = {
  // AWS does not say which one a creation tries, so this assumes more than DescribeKey.
  CreateLogGroup: 'kms:GenerateDataKey',
  PutLogEvents: 'kms:GenerateDataKey',
  GetLogEvents: 'kms:Decrypt',
  FilterLogEvents: 'kms:Decrypt',
};

/**
 * The key's policy must admit both the caller, through kms:ViaService, and the service's own
 * principal: docs.aws.amazon.com/AmazonCloudWatch/latest/logs/encrypt-log-data-kms.html.
 */
export const toLogsRequests = (
  stack: Stack,
  who: Identity,
  { action, input }: Pick<Call, 'action' | 'input'>,
): AccessRequest[] => {
  const { logGroupName: group, logStreamName: stream } = input as Record<string, string>;
  if (group === undefined) return [{ who, action: `logs:${action}`, resource: '*' }];
  const groupArn = buildArn(stack, 'logs', `log-group:${group}`);
  // AWS authorizes a call on a whole group like one on a stream without a name.
  const resource = `${groupArn}:log-stream:${stream ?? ''}`;
  const request = { who, action: `logs:${action}`, resource };
  const keyAction = keyActions[action];
  if (keyAction === undefined) return [request];
  const service = `logs.${stack.resolved.region}.${stack.resolved.suffix}`;
  const key = stack.resolved.attribute('TableKey', 'Arn');
  return [
    request,
    {
      who,
      action: keyAction,
      resource: key,
      context: { 'kms:ViaService': service, 'kms:CallerAccount': account },
    },
    {
      who: { service },
      action: keyAction,
      resource: key,
      context: { 'kms:EncryptionContext:aws:logs:arn': groupArn },
    },
  ];
};

export const toCloudWatchRequests = (
  stack: Stack,
  who: Identity,
  { action, input }: Call,
): AccessRequest[] => {
  const request = { who, action: `cloudwatch:${action}` };
  if (action === 'GetMetricStatistics') return [{ ...request, resource: '*' }];
  // The simulator's data requires an alarm's ARN even for a listing.
  const names = [
    input['AlarmNames'] ?? input['AlarmName'] ?? `${String(input['AlarmNamePrefix'])}x`,
  ];
  const actions = input['OKActions'] as string[] | undefined;
  return (names.flat() as string[]).map((name) => ({
    ...request,
    resource: buildArn(stack, 'cloudwatch', `alarm:${name}`),
    ...(actions && { context: { 'cloudwatch:AlarmActions': actions } }),
  }));
};

/** An alarm publishes as the service, which needs the topic's key under its own principal. */
export const toAlarmRequests = ({ resolved }: Stack, service: string): AccessRequest[] => {
  const common = { who: { service }, context: { 'aws:SourceAccount': account } };
  const key = resolved.attribute('TableKey', 'Arn');
  return [
    { ...common, action: 'sns:Publish', resource: resolved.ref('Topic') },
    { ...common, action: 'kms:GenerateDataKey', resource: key },
    { ...common, action: 'kms:Decrypt', resource: key },
  ];
};
