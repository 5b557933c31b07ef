import { conditions, rules } from './conditions.ts';
import { globals } from './globals.ts';
import type { Resource, Resources } from './helpers/cloudformation.ts';
import type { LogicalId } from './helpers/logical-ids.ts';
import { toYaml } from './helpers/to-yaml.ts';
import { outputs } from './outputs.ts';
import { parameterGroups, parameters } from './parameters.ts';
import { alerts } from './resources/alerts.ts';
import { approvals } from './resources/approvals.ts';
import { custodian } from './resources/custodian.ts';
import { dashboard } from './resources/dashboard.ts';
import { deployer } from './resources/deployer.ts';
import { drills } from './resources/drills.ts';
import { failoverSteps } from './resources/failover-steps.ts';
import { fencing } from './resources/fencing.ts';
import { keyRelease } from './resources/key-release.ts';
import { nodes } from './resources/nodes.ts';
import { operators } from './resources/operators.ts';
import { people } from './resources/people.ts';
import { prune } from './resources/prune.ts';
import { schedulerRoles } from './resources/scheduler-roles.ts';
import { secrets } from './resources/secrets.ts';
import { selfTest } from './resources/self-test.ts';
import { slack } from './resources/slack.ts';
import { stackAlarms } from './resources/stack-alarms.ts';
import { survey } from './resources/survey.ts';
import { table } from './resources/table.ts';
import { watch, watchMappings } from './resources/watch.ts';
import { workflow } from './resources/workflow.ts';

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

const resources = mergeResources(
  table,
  workflow,
  failoverSteps,
  fencing,
  keyRelease,
  watch,
  survey,
  drills,
  prune,
  selfTest,
  approvals,
  alerts,
  slack,
  secrets,
  schedulerRoles,
  nodes,
  operators,
  custodian,
  people,
  deployer,
  stackAlarms,
  dashboard,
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
  Parameters: parameters,
  Rules: rules,
  Mappings: watchMappings,
  Conditions: conditions,
  Globals: globals,
  Resources: resources satisfies Record<LogicalId, Resource>,
  Outputs: outputs,
};

const header =
  '# Generated from infra/stack. Do not edit: change the source and run `npm run template`.\n';

/** The text of template.yaml. */
export const renderTemplate = (): string => header + toYaml(template);
