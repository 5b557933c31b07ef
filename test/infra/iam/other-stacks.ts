import { join } from 'node:path';
import { loadTemplate, type TemplateName } from '../../../cli/operations/nodes/ejected.ts';
import type { Site } from '../../../core/config/site.ts';
import { findResourcesByType } from '../../../local/aws/sites.ts';
import { type Resolved, resolveTemplate } from '../../../local/template/index.ts';
import { readYaml, requireTree } from '../../../local/template/read.ts';
import { root } from '../../../adapters/os/installation.ts';
import { type Context, findAwsManagedPolicy, type Identity } from './ask.ts';
import { collectPolicies, type Stack, type Statement } from './stack.ts';

/**
 * Resolves the stacks of infra/templates, so that permissions can be evaluated across all of them.
 */

export const resolveText = (
  text: string,
  { account, region }: Site,
  stack: string,
  parameters: Record<string, string>,
): Resolved =>
  resolveTemplate(
    { folder: '/nowhere', tree: requireTree(stack, readYaml(text, { tags: true })) },
    { account, region, stack, parameters },
  );

/** The stacks that an operator deploys for these nodes, using the home stack's outputs. */
export const stacksFor = (
  home: Resolved,
  validator: string,
  nodes: readonly (Site & { id: string })[],
): Resolved[] => {
  const output = (name: string): string => home.outputs[name]?.Value ?? '';
  const deploy = (name: TemplateName, site: Site, parameters: Record<string, string>) =>
    resolveText(loadTemplate(join(root, 'infra'), name), site, `${home.stack}-${name}`, parameters);
  const common = { HomeStack: home.stack, HomeAccount: home.account };
  const roles = Object.fromEntries(
    ['FenceRoleArn', 'RejoinRoleArn', 'FenceTestRoleArn'].map((name) => [name, output(name)]),
  );
  return nodes.flatMap((node) => [
    deploy('reach', node, {
      ...common,
      ...roles,
      ExternalId: home.ref('CustodyKey'),
      SeparateDocuments: 'true',
    }),
    deploy('documents', node, { HomeStack: home.stack }),
    deploy('machines', node, common),
    deploy('node', home, {
      NodeId: node.id,
      NodeAccount: node.account,
      NodeRegion: node.region,
      Validators: validator,
      PolicyArns: output('NodePolicyArn'),
    }),
  ]);
};

/** The home stack, with the trust policies of all others. */
export const combineStacks = (home: Stack, others: readonly Resolved[]): Stack => ({
  ...home,
  resource: {
    ...home.resource,
    ...Object.fromEntries(
      others.flatMap((other) => Object.entries(collectPolicies(other).resource)),
    ),
  },
});

interface Role {
  Policies?: { PolicyDocument: unknown }[];
  ManagedPolicyArns?: string[];
  Tags?: { Key: string; Value: string }[];
}

/**
 * A session with the policies from its role's template, plus `attached`. A role that no template
 * defines has no permissions of its own.
 */
export const buildSession = (
  stacks: readonly Resolved[],
  arn: string,
  context: Context = {},
  attached: readonly string[] = [],
): Identity => {
  const [, account, name = '', session = ''] = /:(\d{12}):assumed-role\/(.+)\/(.+)/.exec(arn) ?? [];
  const own = stacks.filter((stack) => stack.account === account);
  const {
    Policies = [],
    ManagedPolicyArns = [],
    Tags = [],
  } = (findResourcesByType(own, 'AWS::IAM::Role').get(name) ?? {}) as Role;
  const managed = findResourcesByType(own, 'AWS::IAM::ManagedPolicy');
  const toPolicy = (options: Readonly<Record<string, unknown>> | undefined) =>
    options
      ? [
          {
            holder: name,
            statements: (options['PolicyDocument'] as { Statement: Statement[] }).Statement,
          },
        ]
      : [];
  return {
    arn: `arn:aws:iam::${account}:role/${name}`,
    session,
    policies: [
      ...Policies.flatMap(toPolicy),
      ...[...ManagedPolicyArns, ...attached].flatMap((policy) =>
        policy.includes(':aws:policy/')
          ? (findAwsManagedPolicy(policy.split('/')[1] ?? '') ?? [])
          : toPolicy(managed.get(policy)),
      ),
    ],
    context: {
      ...Object.fromEntries(Tags.map(({ Key, Value }) => [`aws:PrincipalTag/${Key}`, Value])),
      ...context,
    },
  };
};

/** The context keys that AWS puts into the credentials of a machine. */
export const machineContext = (id: string, { account, region }: Site): Context =>
  id.startsWith('mi-')
    ? { 'ssm:SourceInstanceArn': `arn:aws:ssm:${region}:${account}:managed-instance/${id}` }
    : { 'ec2:SourceInstanceArn': `arn:aws:ec2:${region}:${account}:instance/${id}` };
