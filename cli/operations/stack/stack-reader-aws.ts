import {
  DescribeStacksCommand,
  type CloudFormationClient,
  type Stack,
} from '@aws-sdk/client-cloudformation';
import { DescribeAlarmsCommand, type CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { DescribeInstancesCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { DescribeKeyCommand, type KMSClient } from '@aws-sdk/client-kms';
import { ListSchedulesCommand, type SchedulerClient } from '@aws-sdk/client-scheduler';
import { ListSubscriptionsByTopicCommand, type SNSClient } from '@aws-sdk/client-sns';
import {
  DescribeInstanceInformationCommand,
  GetDocumentCommand,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import { GetCallerIdentityCommand, type STSClient } from '@aws-sdk/client-sts';
import { GetAccountSettingsCommand, type LambdaClient } from '@aws-sdk/client-lambda';
import type { RemoteClients } from '../../../adapters/aws/reach.ts';
import { isConfirmed } from '../../../adapters/aws/messaging/subscriptions.ts';
import { BatonError } from '../../../core/errors.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import type { Clock } from '../../../core/safety/time.ts';
import type { AlarmFacts, StackReader } from './stack-reader.ts';
import type { InstanceFacts } from '../../../core/failover/readiness/proof-outlook.ts';

/** Implements StackReader with the AWS SDK. */

export interface ReaderClients {
  readonly ssm: SSMClient;
  readonly kms: KMSClient;
  readonly cloudwatch: CloudWatchClient;
  readonly sns: SNSClient;
  readonly scheduler: SchedulerClient;
  readonly sts: STSClient;
  readonly ec2: EC2Client;
  readonly lambda: LambdaClient;
  readonly cloudformation: CloudFormationClient;
}

export interface ReaderOptions {
  readonly clients: ReaderClients;
  readonly elsewhere?: RemoteClients<Pick<ReaderClients, 'ssm' | 'ec2'>>;
  readonly stack: string;
  readonly keyId: string;
  readonly topic: string | undefined;
  readonly clock: Pick<Clock, 'epochMs'>;
}

const maxPages = 10;

const callAws = async <T>(operation: string, call: () => Promise<T>): Promise<T> => {
  try {
    return await call();
  } catch (cause) {
    throw new BatonError('ProbeFailed', `${operation} failed: ${(cause as Error).name}`, {
      cause,
      fix: 'Check your role’s permissions, then run it again.',
    });
  }
};

/**
 * @throws BatonError ProbeFailed if there are more than `maxPages`, because a partial list could
 * hide a problem.
 */
const readAllPages = async <T>(
  operation: string,
  readPage: (
    token: string | undefined,
  ) => Promise<{ items: readonly T[]; next: string | undefined }>,
): Promise<T[]> => {
  const all: T[] = [];
  let token: string | undefined;
  for (let pageCount = 0; pageCount < maxPages; pageCount += 1) {
    const { items, next } = await callAws(operation, () => readPage(token));
    all.push(...items);
    if (next === undefined) return all;
    token = next;
  }
  throw new BatonError('ProbeFailed', `${operation} has more than ${maxPages} pages`, {
    fix: 'Check it in the AWS console.',
  });
};

/**
 * AWS lists by prefix, so `baton-` also finds what belongs to a stack `baton-prod`. These match
 * what follows the prefix.
 */
const ownAlarm = /^([^-]+|failover-.+)$/;
const ownSchedule = /^[^-]+(-[^-]+)?$/;

const filterOwn = <T extends { readonly name: string }>(
  stack: string,
  pattern: RegExp,
  all: readonly T[],
): T[] => all.filter(({ name }) => pattern.test(name.slice(stack.length + 1)));

const readAlarms = (
  { clients, stack }: ReaderOptions,
  signal: AbortSignal,
): Promise<AlarmFacts[]> =>
  readAllPages('cloudwatch:DescribeAlarms', async (token) => {
    const response = await clients.cloudwatch.send(
      new DescribeAlarmsCommand({
        AlarmNamePrefix: `${stack}-`,
        AlarmTypes: ['MetricAlarm', 'CompositeAlarm'],
        MaxRecords: 100,
        NextToken: token,
      }),
      { abortSignal: signal },
    );
    const all = [...(response.MetricAlarms ?? []), ...(response.CompositeAlarms ?? [])];
    const items = all.map((alarm) => ({
      name: alarm.AlarmName ?? '',
      state: alarm.StateValue ?? '',
      actionsEnabled: alarm.ActionsEnabled ?? false,
      actions: alarm.AlarmActions?.length ?? 0,
      sinceMs: alarm.StateUpdatedTimestamp?.getTime() ?? 0,
    }));
    return { items: filterOwn(stack, ownAlarm, items), next: response.NextToken };
  });

const readSubscriptions = async (
  { clients, topic }: ReaderOptions,
  signal: AbortSignal,
): ReturnType<StackReader['subscriptions']> => {
  if (topic === undefined) return null;
  const all = await readAllPages('sns:ListSubscriptionsByTopic', async (token) => {
    const response = await clients.sns.send(
      new ListSubscriptionsByTopicCommand({ TopicArn: topic, NextToken: token }),
      { abortSignal: signal },
    );
    return { items: response.Subscriptions ?? [], next: response.NextToken };
  });
  const confirmed = all.filter(isConfirmed).length;
  return { confirmed, pending: all.length - confirmed };
};

/** Compares the response's Date header with the midpoint of the call. */
const measureClockSkew = async (
  { clients, clock }: ReaderOptions,
  signal: AbortSignal,
): Promise<number> => {
  const command = new GetCallerIdentityCommand({});
  let date: unknown;
  command.middlewareStack.add(
    (next) => async (args) => {
      const reply = await next(args);
      date = (reply.response as { headers?: Record<string, unknown> } | undefined)?.headers?.[
        'date'
      ];
      return reply;
    },
    { step: 'deserialize', priority: 'high' },
  );
  const before = clock.epochMs();
  await callAws('sts:GetCallerIdentity', () => clients.sts.send(command, { abortSignal: signal }));
  const serverMs = typeof date === 'string' ? Date.parse(date) : Number.NaN;
  if (Number.isNaN(serverMs)) {
    throw new BatonError('ProbeFailed', 'the response from AWS has no Date header', {
      fix: 'Run it again.',
    });
  }
  return (before + clock.epochMs()) / 2 - serverMs;
};

const readAgents = async (
  { clients }: ReaderOptions,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<Record<string, string | undefined>> => {
  const all = await readAllPages('ssm:DescribeInstanceInformation', async (token) => {
    const filter = { Key: 'InstanceIds', Values: [...nodes] };
    const response = await clients.ssm.send(
      new DescribeInstanceInformationCommand({ Filters: [filter], NextToken: token }),
      { abortSignal: signal },
    );
    return { items: response.InstanceInformationList ?? [], next: response.NextToken };
  });
  return Object.fromEntries(all.map(({ InstanceId: id = '', PingStatus: ping }) => [id, ping]));
};

/** One call for each node, because a single unknown id makes EC2 refuse a whole list. */
const readMachine = async (
  { clients }: ReaderOptions,
  node: NodeId,
  signal: AbortSignal,
): Promise<InstanceFacts | undefined> => {
  try {
    const response = await clients.ec2.send(new DescribeInstancesCommand({ InstanceIds: [node] }), {
      abortSignal: signal,
    });
    const [machine] = (response.Reservations ?? []).flatMap(({ Instances }) => Instances ?? []);
    return (
      machine && {
        state: machine.State?.Name ?? 'unknown',
        tag: machine.Tags?.find(({ Key }) => Key === 'baton')?.Value ?? null,
        ...(machine.HibernationOptions?.Configured === true ? { hibernates: true } : {}),
        ...(machine.InstanceLifecycle === 'spot' ? { spot: true } : {}),
        ...(machine.StateReason?.Code ? { reason: machine.StateReason.Code } : {}),
      }
    );
  } catch (cause) {
    if ((cause as Error).name.startsWith('InvalidInstanceID')) return undefined;
    throw cause;
  }
};

export const createStackReader = (options: ReaderOptions): StackReader => {
  const { clients, stack, keyId } = options;
  const siteReaders = new Map<object, StackReader>();
  const describeStack = (abortSignal: AbortSignal): Promise<Stack | undefined> =>
    callAws('cloudformation:DescribeStacks', async () => {
      const command = new DescribeStacksCommand({ StackName: stack });
      return (await clients.cloudformation.send(command, { abortSignal })).Stacks?.[0];
    });
  return {
    stack,
    at: (site) => {
      const siteClients = options.elsewhere?.(site);
      if (siteClients && !siteReaders.has(siteClients)) {
        siteReaders.set(
          siteClients,
          createStackReader({ ...options, clients: { ...clients, ...siteClients } }),
        );
      }
      return siteClients && siteReaders.get(siteClients);
    },
    parameters: async (signal) => {
      const { Parameters = [] } = (await describeStack(signal)) ?? {};
      return Object.fromEntries(
        Parameters.map(({ ParameterKey: key = '', ParameterValue: value }) => [key, value]),
      );
    },
    isUpdating: async (signal) =>
      (await describeStack(signal))?.StackStatus?.endsWith('_IN_PROGRESS') === true,
    concurrency: (signal) =>
      callAws('lambda:GetAccountSettings', async () => {
        const { AccountLimit } = await clients.lambda.send(new GetAccountSettingsCommand({}), {
          abortSignal: signal,
        });
        return AccountLimit?.UnreservedConcurrentExecutions ?? 0;
      }),
    document: (name, signal) =>
      callAws(`ssm:GetDocument of ${name}`, async () => {
        const response = await clients.ssm
          .send(new GetDocumentCommand({ Name: name, DocumentFormat: 'JSON' }), {
            abortSignal: signal,
          })
          .catch((error: Error) => {
            if (error.name === 'InvalidDocument') return null;
            throw error;
          });
        return response && (JSON.parse(response.Content ?? '') as unknown);
      }),
    keyState: (signal) =>
      callAws(
        'kms:DescribeKey',
        async () =>
          (
            await clients.kms.send(new DescribeKeyCommand({ KeyId: keyId }), {
              abortSignal: signal,
            })
          ).KeyMetadata?.KeyState ?? 'unknown',
      ),
    alarms: (signal) => readAlarms(options, signal),
    subscriptions: (signal) => readSubscriptions(options, signal),
    schedules: (signal) =>
      readAllPages('scheduler:ListSchedules', async (token) => {
        const response = await clients.scheduler.send(
          new ListSchedulesCommand({ NamePrefix: `${stack}-`, NextToken: token }),
          { abortSignal: signal },
        );
        return {
          items: filterOwn(
            stack,
            ownSchedule,
            (response.Schedules ?? []).map(({ Name: name = '', State: state = '' }) => ({
              name,
              state,
            })),
          ),
          next: response.NextToken,
        };
      }),
    clockAheadMs: (signal) => measureClockSkew(options, signal),
    agents: (nodes, signal) => readAgents(options, nodes, signal),
    machines: async (nodes, signal) => {
      const instances = nodes.filter((id) => id.startsWith('i-'));
      const found = await callAws('ec2:DescribeInstances', () =>
        Promise.all(
          instances.map(async (id) => [id, await readMachine(options, id, signal)] as const),
        ),
      );
      return Object.fromEntries(found);
    },
  };
};
