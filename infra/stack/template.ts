import { conditions, rules } from './conditions.ts';
import { globals } from './globals.ts';
import type { Resource, Resources } from './helpers/cloudformation.ts';
import type { LogicalId } from './helpers/logical-ids.ts';
import { toYaml, type Comment } from './helpers/to-yaml.ts';
import { outputs } from './outputs.ts';
import { parameterGroups, parameters } from './parameters.ts';
import { resourceGroups } from './resource-groups.ts';
import { watchMappings } from './resources/watch.ts';

type Ids<Group> = Group extends Resources ? keyof Group : never;

/** @throws if two groups define the same logical id, since one would silently replace the other. */
export const mergeResources = <Groups extends readonly Resources[]>(
  ...groups: Groups
): Record<Ids<Groups[number]>, Resource> => {
  const merged: Record<string, Resource> = {};
  for (const [id, resource] of groups.flatMap((group) => Object.entries(group))) {
    if (id in merged) throw new Error(`${id} is defined twice`);
    merged[id] = resource;
  }
  return merged;
};

const resources = mergeResources(...resourceGroups.map((group) => group.resources));

const orderedParameters = Object.fromEntries(
  Object.values(parameterGroups)
    .flat()
    .map((name) => [name, parameters[name]]),
);

const template = {
  AWSTemplateFormatVersion: '2010-09-09',
  Transform: 'AWS::Serverless-2016-10-31',
  Description:
    'Baton: only the holder signs. Watches blockchain validators from outside, moves the right ' +
    'to sign to a healthy standby, and never lets two nodes sign. By default it moves nothing ' +
    '(DryRun), and every failover needs approval (ApprovalRequired).',
  Metadata: {
    'AWS::CloudFormation::Interface': {
      ParameterGroups: Object.entries(parameterGroups).map(([label, names]) => ({
        Label: { default: label },
        Parameters: names,
      })),
    },
  },
  Parameters: orderedParameters,
  Rules: rules,
  Mappings: watchMappings,
  Conditions: conditions,
  Globals: globals,
  Resources: resources satisfies Record<LogicalId, Resource>,
  Outputs: outputs,
};

const formatHeading = (title: string): string => `===== ${title} =====`;

const comments: Comment[] = [
  {
    path: ['Parameters'],
    lines: [
      'Every parameter has a default, and most stacks change only those under "Start here".',
      'docs/reference/parameters.md says more about each.',
    ],
  },
  ...Object.entries(parameterGroups).map(([title, names]) => ({
    path: ['Parameters', ...names.slice(0, 1)],
    lines: [formatHeading(title)],
  })),
  ...resourceGroups.map((group) => ({
    path: ['Resources', ...Object.keys(group.resources).slice(0, 1)],
    lines: [formatHeading(group.title), group.summary],
  })),
];

const header =
  '# Generated from infra/stack. Do not edit: change the source and run `npm run template`.\n';

/** The text of template.yaml. */
export const renderTemplate = (): string => header + toYaml(template, comments);
