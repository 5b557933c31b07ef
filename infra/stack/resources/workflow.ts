/** The failover state machine, its role and its alarms. */
import { alarm, batonMetric, metric } from '../helpers/alarms.ts';
import {
  getArn,
  logGroup,
  prefixed,
  ref,
  stack,
  stackName,
  stateMachineArn,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, inlinePolicy, role, trustService } from '../helpers/iam.ts';
import type { FunctionId } from '../helpers/logical-ids.ts';
import { stableAlias } from '../helpers/triggers.ts';
import type { Intrinsic } from '../helpers/values.ts';

const steps: readonly FunctionId[] = [
  'Assess',
  'RequestApproval',
  'TakeTerm',
  'Fence',
  'ReleaseKey',
  'Verify',
  'Settle',
  'Rejoin',
  'Reinstate',
  'Conclude',
];

const stepArn = (id: FunctionId): Intrinsic => getArn(`${id}Function`);

const anyExecution = (metricName: string) =>
  ({
    condition: 'Home',
    metric: metric(
      'AWS/States',
      metricName,
      { StateMachineArn: ref('FailoverStateMachine') },
      'Sum',
    ),
    minutes: 1,
    missingData: 'notBreaching',
  }) as const;

export const workflow = {
  FailoverStateMachine: {
    Type: 'AWS::Serverless::StateMachine',
    Condition: 'Home',
    Properties: {
      Name: prefixed('failover'),
      Type: 'STANDARD',
      DefinitionUri: 'statemachines/failover.asl.json',
      DefinitionSubstitutions: {
        ...Object.fromEntries(steps.map((id) => [`${id}FunctionArn`, stepArn(id)])),
        CanaryValidators: ref('CanaryValidators'),
        TopicArn: ref('Topic'),
      },
      Role: getArn('FailoverRole'),
      Tracing: { Enabled: true },
      // With logging, StartExecution supports only letters, digits, - and _ in a name. Every release
      // puts dots there, and watchers must agree on a name. Baton reads the execution history.
      Logging: { Level: 'OFF' },
      Tags: { baton: stackName },
    },
  },
  // Keeps what earlier releases logged until it expires.
  FailoverLogs: logGroup(`/aws/vendedlogs/states/${stack}-failover`, 'Home'),
  FailoverRole: role({
    condition: 'Home',
    trust: [trustService('states.amazonaws.com', stateMachineArn)],
    policies: [
      inlinePolicy('work', [
        allow('InvokeSteps', 'lambda:InvokeFunction', steps.map(stepArn)),
        // Also without canaries: an execution that started on the alias finishes on it.
        allow('InvokeStableSteps', 'lambda:InvokeFunction', steps.map(stableAlias)),
        allow('CallPerson', 'sns:Publish', ref('Topic')),
        // An update from a release that logged needs these to remove the delivery, or to roll back.
        // Log delivery and X-Ray have no resource-level permissions.
        allow(
          'DeliverLog',
          [
            'logs:CreateLogDelivery',
            'logs:GetLogDelivery',
            'logs:UpdateLogDelivery',
            'logs:DeleteLogDelivery',
            'logs:ListLogDeliveries',
            'logs:PutResourcePolicy',
            'logs:DescribeResourcePolicies',
            'logs:DescribeLogGroups',
          ],
          '*',
        ),
        allow(
          'Trace',
          [
            'xray:PutTraceSegments',
            'xray:PutTelemetryRecords',
            'xray:GetSamplingRules',
            'xray:GetSamplingTargets',
          ],
          '*',
        ),
      ]),
    ],
  }),

  ...alarm('FailoverFailed', {
    description:
      'baton status - A failover was refused or has failed. Its message says what ' +
      'happened, who may sign, and what to run next. baton explain EXECUTION shows every step. ' +
      'Risk of two signers: no. Baton releases a key only after proof, even when a failover ' +
      'fails.',
    condition: 'Home',
    // ExecutionsFailed also counts a denial, and an execution that yields to another.
    metric: batonMetric('FailoversFailed', 'Sum'),
    minutes: 1,
    missingData: 'notBreaching',
  }),
  ...alarm('FailoverTimedOut', {
    description:
      'baton status - A failover ran longer than two days and timed out. A validator may be in ' +
      'phase FENCING or FENCED, with no node signing. Risk of two signers: no.',
    ...anyExecution('ExecutionsTimedOut'),
  }),
  ...alarm('FailoverAborted', {
    description:
      'baton status - Someone stopped a failover by hand, so it sent no message. A validator ' +
      'may be in phase FENCING or FENCED, with no node signing. Risk of two signers: no.',
    ...anyExecution('ExecutionsAborted'),
  }),
} satisfies Resources;
