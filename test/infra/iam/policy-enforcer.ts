import { logsTarget } from '../../../local/aws/logs.ts';
import { ServiceError, type Call as LocalCall } from '../../../local/aws/server.ts';
import { getCallSite } from '../../../local/aws/sites.ts';
import type { Deployment } from '../../../local/deployment.ts';
import type { MachineRecord } from '../../../local/machines.ts';
import type { Resolved } from '../../../local/template/index.ts';
import type { Call } from '../../safety/sim/cloud/clients.ts';
import { keyId, tableName } from '../../safety/sim/node/guard-run.ts';
import { evaluateAccess, type Identity, type AccessRequest } from './ask.ts';
import { toAlarmRequests, toCloudWatchRequests, toLogsRequests } from './monitoring-requests.ts';
import { machineContext, buildSession, combineStacks } from './other-stacks.ts';
import { toAccessRequests } from './requests.ts';
import type { Stack } from './stack.ts';

/** Checks each call to the local cloud against the templates' policies before it is served. */

const services: Readonly<Record<string, Call['service']>> = {
  DynamoDB_20120810: 'dynamo',
  AWSStepFunctions: 'sfn',
  AmazonSSM: 'ssm',
  TrentService: 'kms',
  '2016-11-15': 'ec2',
  '2010-03-31': 'sns',
  '2010-05-08': 'iam',
  Scheduler: 'scheduler',
  Lambda: 'lambda',
};
/** The accounts and Regions other than the home stack's. */
export interface Sites {
  readonly stacks: () => readonly Resolved[];
  readonly getRecord: (node: string) => MachineRecord | undefined;
  /** Policies that were attached to a role outside CloudFormation. */
  readonly attached?: (role: string) => readonly string[];
  /** A session whose role is in no stack. */
  readonly findOther?: (arn: string) => Identity | undefined;
}

const roles: Readonly<Record<string, string>> = {
  requester: 'RequesterRole',
  approver: 'ApproverRole',
  custodian: 'CustodianRole',
};

const toIdentity = (deployment: Deployment, arn: string): Identity => {
  const own = deployment.functions.find(({ principal }) => principal === arn);
  if (own) return { role: `${own.logicalId.replace(/Function$/, '')}Role` };
  const [, role = '', session = ''] = /:assumed-role\/([^/]+)\/([^/]+)$/.exec(arn) ?? [];
  if (role.startsWith('baton-node-')) {
    return {
      policy: 'NodePolicy',
      name: role,
      tags: { 'baton-node': session, 'baton-validator': 'drill' },
    };
  }
  const operatorRole = roles[role.replace('baton-', '')];
  if (operatorRole === undefined) throw new Error(`${arn} is nobody of this stack`);
  return { role: operatorRole, session };
};

/**
 * Converts an input to the recorder's form: its names for table and key, and arrays where the query
 * protocol numbers list items.
 */
const plainInput = (
  deployment: Deployment,
  input: Record<string, unknown>,
): Record<string, unknown> => {
  const table = (name: unknown): unknown => (name === deployment.table ? tableName : name);
  const named = Object.entries(input).map(([field, value]): [string, unknown] => {
    if (field === 'path') return ['FunctionName', String(value).split('/')[3]];
    if (field === 'TableName') return [field, table(value)];
    if (field === 'RequestItems') {
      return [
        field,
        Object.fromEntries(
          Object.entries(value as object).map(([name, value]) => [table(name), value]),
        ),
      ];
    }
    if (/^(KeyId|SourceKeyId|DestinationKeyId)$/.test(field)) {
      return [field, value === deployment.custodyKey ? keyId : value];
    }
    return [field, value];
  });
  const ids = named.filter(([field]) => field.startsWith('InstanceId.')).map(([, value]) => value);
  return { ...Object.fromEntries(named), ...(ids.length > 0 ? { InstanceIds: ids } : {}) };
};

export class PolicyEnforcer {
  #stack: Stack;
  readonly #deployment: Deployment;
  readonly #known = new Map<string, boolean>();
  readonly refused = new Set<string>();
  calls = 0;

  readonly #sites: Sites | undefined;

  constructor(stack: Stack, deployment: Deployment, sites?: Sites) {
    this.#sites = sites;
    this.#stack = stack;
    this.#deployment = deployment;
  }

  /** Follows a later deployment of the stack. */
  redeploy(stack: Stack): void {
    this.#stack = stack;
    this.#known.clear();
  }

  get questions(): number {
    return this.#known.size;
  }

  #who(arn: string): Identity {
    if (arn.includes('/administrator/')) return { admin: 'administrator' };
    if (!this.#sites) return toIdentity(this.#deployment, arn);
    const { stacks, getRecord, attached, findOther } = this.#sites;
    const other = findOther?.(arn);
    if (other) return other;
    const [, role = '', session = ''] = arn.split('/');
    const machine = getRecord(session);
    return buildSession(
      [this.#stack.resolved, ...stacks()],
      arn,
      machine?.role === role ? machineContext(session, machine) : {},
      attached?.(role),
    );
  }

  #toAccessRequests(localCall: LocalCall): AccessRequest[] {
    const { caller, target, action, input } = localCall;
    if (caller.arn === 'cloudwatch.amazonaws.com') return toAlarmRequests(this.#stack, caller.arn);
    const identity = this.#who(caller.arn);
    if (target === logsTarget) return toLogsRequests(this.#stack, identity, localCall);
    if (target === 'GraniteServiceVersion20100801') {
      return toCloudWatchRequests(this.#stack, identity, localCall);
    }
    const site = getCallSite(caller);
    if (action === 'AssumeRole') {
      const given = ['RoleSessionName', 'ExternalId'].filter((name) => name in input);
      return [
        {
          who: identity,
          action: 'sts:AssumeRole',
          resource: String(input['RoleArn']),
          context: Object.fromEntries(given.map((name) => [`sts:${name}`, String(input[name])])),
        },
      ];
    }
    if (action === 'DescribeStacks' || action === 'DescribeStackEvents') {
      return [
        {
          who: identity,
          action: `cloudformation:${action}`,
          resource: `arn:aws:cloudformation:${site.region}:${site.account}:stack/${String(input['StackName'])}/1`,
        },
      ];
    }
    const service = services[target];
    if (!service) throw new Error(`${target} is not judged here`);
    const call = {
      service,
      action,
      input: plainInput(this.#deployment, input),
      actor: caller.arn,
      arn: caller.arn,
    };
    return toAccessRequests(
      { ...this.#stack, resolved: { ...this.#stack.resolved, ...site } },
      identity,
      call,
    ).map((question) => {
      const machine = this.#sites?.getRecord(question.resource.split('instance/')[1] ?? '');
      const isUntagged = machine && machine.tag !== this.#stack.resolved.stack;
      return {
        ...question,
        context: { ...(isUntagged ? {} : question.context), 'aws:RequestedRegion': site.region },
      };
    });
  }

  /** The decision of the approvals endpoint's IAM authorizer. */
  async mayPost(arn: string, path: string): Promise<boolean> {
    const { partition, region, account, ref } = this.#stack.resolved;
    const api = `arn:${partition}:execute-api:${region}:${account}:${ref('ApprovalsApi')}`;
    const resource = `${api}/$default/POST${path}`;
    const question = { who: this.#who(arn), action: 'execute-api:Invoke', resource };
    return (await evaluateAccess(this.#stack, question)).allowed;
  }

  /** @throws ServiceError AccessDeniedException. */
  async authorize(call: LocalCall): Promise<void> {
    const { caller, action } = call;
    // GetCallerIdentity needs no permission. A node or the self-test decrypts through its term's
    // grant, and the grant also decides who may retire it. The local KMS enforces both.
    if (
      action === 'GetCallerIdentity' ||
      action === 'RetireGrant' ||
      (action === 'Decrypt' && /\/baton-(node-|self-test\/)/.test(caller.arn))
    ) {
      return;
    }
    if (caller.arn.includes('/administrator/') && call.target !== 'TrentService') return;
    this.calls += 1;
    const stack =
      action === 'AssumeRole'
        ? combineStacks(this.#stack, this.#sites?.stacks() ?? [])
        : this.#stack;
    for (const question of this.#toAccessRequests(call)) {
      const shape = JSON.stringify([
        question,
        action === 'AssumeRole' && stack.resource[question.resource],
      ]);
      const allowed = this.#known.get(shape) ?? (await evaluateAccess(stack, question)).allowed;
      this.#known.set(shape, allowed);
      if (allowed) continue;
      this.refused.add(
        `${caller.arn} may not ${question.action} on ${question.resource} with ${JSON.stringify(question.context ?? {}).slice(0, 400)}`,
      );
      throw new ServiceError(
        'AccessDeniedException',
        `User: ${caller.arn} is not authorized to perform: ${question.action} on resource: ${question.resource}`,
      );
    }
  }
}
