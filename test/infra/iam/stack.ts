import { join } from 'node:path';
import {
  loadTemplate,
  resolveTemplate,
  type Resolved,
  type DeployTarget,
} from '../../../local/template/index.ts';

/**
 * The template's policies as they would be deployed, and the roles and resources that carry them.
 */

export const region = 'us-east-1';
export const account = '123456789012';
export const file = join(import.meta.dirname, '..', '..', '..', 'template.yaml');

export interface Statement {
  readonly Sid?: string;
  readonly Effect: 'Allow' | 'Deny';
  readonly Principal?: unknown;
  readonly Action?: string | readonly string[];
  readonly NotAction?: string | readonly string[];
  readonly Resource: string | readonly string[];
  readonly Condition?: Readonly<
    Record<string, Readonly<Record<string, string | readonly string[]>>>
  >;
}

export interface Policy {
  /** Logical id of the role, policy or resource that holds it. */
  readonly holder: string;
  readonly statements: readonly Statement[];
}

export interface Stack {
  readonly resolved: Resolved;
  /** The identity policies of each role or managed policy, by logical id. */
  readonly identity: Readonly<Record<string, readonly Policy[]>>;
  /** The resource policies of keys, topics and queues, and the trust policies of roles, by ARN. */
  readonly resource: Readonly<Record<string, Policy>>;
  /** The physical role ARN for each function, schedule and the workflow. */
  readonly roleArn: Readonly<Record<string, string>>;
}

export const toArray = <T>(value: T | readonly T[] | undefined): readonly T[] =>
  value === undefined ? [] : Array.isArray(value) ? (value as readonly T[]) : [value as T];

const toPolicy = (holder: string, document: unknown): Policy => ({
  holder,
  statements: (document as { Statement: Statement[] }).Statement,
});

interface Inline {
  readonly PolicyDocument: unknown;
}

export const vantageParameters = (home: Resolved): Record<string, string> => ({
  Mode: 'vantage',
  VantageName: 'far',
  HomeRegion: region,
  HomeTableArn: home.attribute('LeaseTable', 'Arn'),
  HomeTableKeyArn: home.attribute('TableKey', 'Arn'),
  HomeStateMachineArn: home.ref('FailoverStateMachine'),
});

const template = loadTemplate(file);
const resolvedCache = new Map<string, Resolved>();

/** Each deployment is resolved only once. Controls change its policies, not the template. */
const resolveCached = (target: DeployTarget): Resolved => {
  const key = JSON.stringify(target);
  const found = resolvedCache.get(key) ?? resolveTemplate(template, target);
  resolvedCache.set(key, found);
  return found;
};

/** @param change Edits every policy, for negative controls. */
export const resolveStack = (
  parameters: Readonly<Record<string, string>> = {},
  options: { region?: string; stack?: string; change?: (policy: Policy) => Policy } = {},
): Stack => {
  const resolved = resolveCached({
    region: options.region ?? region,
    account,
    stack: options.stack ?? 'baton',
    parameters,
  });
  return collectPolicies(resolved, options.change);
};

export const collectPolicies = (resolved: Resolved, change = (policy: Policy) => policy): Stack => {
  const identity: Record<string, Policy[]> = {};
  const resource: Record<string, Policy> = {};
  const roleArn: Record<string, string> = {};
  for (const [id, { Type, Properties: has }] of Object.entries(resolved.resources)) {
    if (Type === 'AWS::IAM::ManagedPolicy') {
      identity[id] = [change(toPolicy(id, has['PolicyDocument']))];
    }
    if (Type === 'AWS::IAM::Role') {
      roleArn[id] = resolved.attribute(id, 'Arn');
      resource[resolved.attribute(id, 'Arn')] = change(
        toPolicy(id, has['AssumeRolePolicyDocument']),
      );
      identity[id] = toArray(has['Policies'] as Inline[] | undefined).map((inline) =>
        change(toPolicy(id, inline.PolicyDocument)),
      );
    }
    if (Type === 'AWS::KMS::Key') {
      resource[resolved.attribute(id, 'Arn')] = change(toPolicy(id, has['KeyPolicy']));
    }
    if (Type === 'AWS::SNS::TopicPolicy') {
      resource[(has['Topics'] as string[])[0] as string] = change(
        toPolicy(id, has['PolicyDocument']),
      );
    }
    if (Type === 'AWS::SQS::QueuePolicy') {
      resource[resolved.attribute('DeadLetterQueue', 'Arn')] = change(
        toPolicy(id, has['PolicyDocument']),
      );
    }
  }
  for (const [id, { Type, Properties: has }] of Object.entries(resolved.resources)) {
    if (Type !== 'AWS::IAM::Role') continue;
    const attached = toArray(has['ManagedPolicyArns'] as string[] | undefined);
    const ids = Object.keys(resolved.resources).filter(
      (key) => resolved.resources[key]?.Type === 'AWS::IAM::ManagedPolicy',
    );
    identity[id]?.push(
      ...ids
        .filter((id) => attached.includes(resolved.ref(id)))
        .flatMap((id) => identity[id] ?? []),
    );
  }
  return { resolved, identity, resource, roleArn };
};
