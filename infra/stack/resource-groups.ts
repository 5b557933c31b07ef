import type { Resources } from './helpers/cloudformation.ts';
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
import { watch } from './resources/watch.ts';
import { workflow } from './resources/workflow.ts';

interface ResourceGroup {
  readonly title: string;
  /** One sentence, which template.yaml has under the title. */
  readonly summary: string;
  readonly resources: Resources;
}

/** The template's resources, in order. */
export const resourceGroups = [
  {
    title: 'Lease table',
    summary:
      'The DynamoDB table that records which node may sign for each validator, with its ' +
      'KMS key and alarms.',
    resources: table,
  },
  {
    title: 'Failover workflow',
    summary:
      'The Step Functions state machine that runs every move, and the alarms for a move ' +
      'that ends badly.',
    resources: workflow,
  },
  {
    title: 'Steps of a failover',
    summary:
      'The functions that assess a move, ask for approval, take the term, and verify ' +
      'and record the result.',
    resources: failoverSteps,
  },
  {
    title: 'Fencing',
    summary:
      'The functions and SSM documents that prove that the old holder cannot sign, make ' +
      'it a standby again, and test the fences.',
    resources: fencing,
  },
  {
    title: 'Key release',
    summary:
      "The KMS key that seals the validators' keys, and the functions that release a " +
      'key to the holder.',
    resources: keyRelease,
  },
  {
    title: 'Watch',
    summary:
      'The functions that probe the chains and start failovers, with their schedules ' +
      'and alarms.',
    resources: watch,
  },
  {
    title: 'Survey',
    summary:
      'The function that checks leases, guards and waiting requests every minute, and ' +
      'the alarms on what it finds.',
    resources: survey,
  },
  {
    title: 'Drills',
    summary:
      'The scheduled drills (with DrillsEnabled), and the alarm for a validator that ' +
      'has not been moved for too long.',
    resources: drills,
  },
  {
    title: 'Clean-up',
    summary:
      'The scheduled function that revokes the KMS grants of past terms and deletes the ' +
      'records of old moves.',
    resources: prune,
  },
  {
    title: 'Self-test',
    summary:
      'The function with which `baton doctor --self-test` tests the stack on a ' +
      'throwaway validator.',
    resources: selfTest,
  },
  {
    title: 'Requests and approvals',
    summary:
      "The HTTP API, and the functions that take operators' requests and answers, " +
      'identified by IAM.',
    resources: approvals,
  },
  {
    title: 'Alerts',
    summary:
      'The SNS topic for all alerts, the relay to pagers (with RelayEnabled), the test ' +
      'alert and the dead-letter queue.',
    resources: alerts,
  },
  {
    title: 'Slack',
    summary:
      'The functions that post to Slack and take the answers from its buttons (with ' +
      'SlackEnabled).',
    resources: slack,
  },
  {
    title: 'Secrets',
    summary:
      'The KMS key for the SSM parameters that hold the secrets of Slack, the relay, ' +
      'the power switches and the vantages.',
    resources: secrets,
  },
  {
    title: 'Scheduler',
    summary:
      'The roles with which EventBridge Scheduler invokes functions, and the schedules ' +
      'that keep rarely used functions in a VPC active.',
    resources: schedulerRoles,
  },
  {
    title: 'Nodes',
    summary:
      "The IAM policies for the nodes' roles, and the bucket from which nodes fetch " +
      'their guard.',
    resources: nodes,
  },
  {
    title: 'Requesters and approvers',
    summary:
      'The IAM policies and roles of the people who request and approve moves, and the ' +
      'policy for `baton doctor`.',
    resources: operators,
  },
  {
    title: 'Custodian',
    summary:
      "The IAM policies and role of the person who seals validators' keys and applies " +
      'their configuration.',
    resources: custodian,
  },
  {
    title: 'Groups of people',
    summary:
      'The IAM groups whose members may assume the human roles, and the one role for ' +
      'everything (with SingleOperator).',
    resources: people,
  },
  {
    title: 'Deployer',
    summary: 'The IAM policies and role with which a person or a pipeline updates this stack.',
    resources: deployer,
  },
  {
    title: 'Alarms for the whole stack',
    summary:
      'The alarms for failing or throttled functions, and those that combine other ' +
      'alarms into one page or notice.',
    resources: stackAlarms,
  },
  {
    title: 'Dashboard',
    summary:
      'The CloudWatch dashboard (with Monitoring=full), and the function that draws ' +
      "Baton's console in it.",
    resources: dashboard,
  },
] as const satisfies readonly ResourceGroup[];
