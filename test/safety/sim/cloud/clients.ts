import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { EC2Client } from '@aws-sdk/client-ec2';
import type { IAMClient } from '@aws-sdk/client-iam';
import type { KMSClient } from '@aws-sdk/client-kms';
import type { SFNClient } from '@aws-sdk/client-sfn';
import type { SNSClient } from '@aws-sdk/client-sns';
import type { SSMClient } from '@aws-sdk/client-ssm';
import type { SiteKind } from '../faults/faults.ts';
import type { Caller, Wire } from './network.ts';

/**
 * SDK clients whose `send` reaches a simulated service. The adapters above them are the real ones.
 */

export type Input = Record<string, unknown>;

/**
 * Handles one command of a service. A stale read sees the state of `staleMs` ago. Errors are thrown
 * under the service's own names.
 */
export type Serve = (action: string, input: Input, caller: Caller, staleMs: number) => unknown;

export interface Services {
  readonly dynamo: Serve;
  readonly kms: Serve;
  readonly ssm: Serve;
  readonly ec2: Serve;
  readonly sfn: Serve;
  readonly sns: Serve;
  /** Only Survey calls it. */
  readonly iam?: Serve;
}

export interface Call {
  /** `approvals` is the approvers' endpoint. No function calls the last four. */
  readonly service:
    keyof Services | 'approvals' | 'cloudwatch' | 'scheduler' | 'lambda' | 'cloudformation';
  readonly action: string;
  readonly input: Input;
  /** See `Caller.actor`. */
  readonly actor: string;
  readonly arn: string;
}
export type OnCall = (call: Call) => void;

/** Wraps the services so that `onCall` sees each request before it is served. */
export const observeServices = (services: Services, onCall: OnCall | undefined): Services => {
  if (!onCall) return services;
  const wrapped = Object.entries(services).map(
    ([service, serve]: [string, Serve]): [string, Serve] => [
      service,
      (action, input, caller, staleMs) => {
        onCall({
          service: service as keyof Services,
          action,
          input,
          actor: caller.actor,
          arn: caller.arn,
        });
        return serve(action, input, caller, staleMs);
      },
    ],
  );
  return Object.fromEntries(wrapped) as unknown as Services;
};

export interface Clients {
  readonly dynamo: DynamoDBClient;
  readonly kms: KMSClient;
  readonly ssm: SSMClient;
  readonly ec2: EC2Client;
  readonly sfn: SFNClient;
  readonly sns: SNSClient;
  readonly iam: IAMClient;
}

const kinds: Record<string, SiteKind> = {
  GetItem: 'read',
  BatchGetItem: 'read',
  Scan: 'read',
  DescribeTable: 'read',
  Decrypt: 'read',
  ReEncrypt: 'read',
  DescribeInstanceTypes: 'read',
  DescribeInstances: 'staleRead',
  ListCommands: 'staleRead',
  GetCommandInvocation: 'staleRead',
  DescribeExecution: 'staleRead',
  ListExecutions: 'staleRead',
};

interface Keyed {
  readonly pk?: { readonly S?: string };
}

/** The keys of the items that a call is about. */
export const keysIn = (input: Input): string[] => {
  const batches = Object.values(
    (input['RequestItems'] ?? {}) as Record<string, { Keys: Keyed[] }>,
  ).flatMap(({ Keys: keys }) => keys);
  return [...batches, (input['Key'] ?? input['Item']) as Keyed | undefined].flatMap(
    (item) => item?.pk?.S ?? [],
  );
};

const describeItem = (input: Input): string => {
  const [pk] = keysIn(input);
  return pk === undefined ? '' : ` ${pk.split('#')[0] ?? ''}`;
};

interface Command {
  readonly input: Input;
}

const createClient = (wire: Wire, caller: Caller, service: keyof Services, serve: Serve) => ({
  send: (command: Command, options: { abortSignal?: AbortSignal } = {}): Promise<unknown> => {
    const action = command.constructor.name.replace(/Command$/, '');
    return wire.call(caller, {
      service,
      site: `${action}${describeItem(command.input)}`,
      kind: kinds[action] ?? 'write',
      signal: options.abortSignal,
      effect: (staleMs) => serve(action, command.input, caller, staleMs),
    });
  },
});

export const createClients = (wire: Wire, services: Services, caller: Caller): Clients => {
  const clients = Object.fromEntries(
    Object.entries(services).map(([name, serve]) => [
      name,
      createClient(wire, caller, name as keyof Services, serve as Serve),
    ]),
  );
  return clients as unknown as Clients;
};
