/** The HTTP API through which operators request and approve failovers. */
import { throwawayAnswersPath } from '../../../core/self-test/approval.ts';
import {
  arn,
  getArn,
  logGroup,
  prefixed,
  ref,
  stack,
  stackName,
  type Resources,
} from '../helpers/cloudformation.ts';
import { allow, allowItems } from '../helpers/iam.ts';
import { lambda } from '../helpers/lambda.ts';
import {
  beginAlertTest,
  publishAlerts,
  putItems,
  readItems,
  startFailover,
} from '../helpers/statements.ts';
import type { Intrinsic } from '../helpers/values.ts';

export const approvalsUrl = 'https://${ApprovalsApi}.execute-api.${AWS::Region}.${AWS::URLSuffix}';

export const apiArn = (route: string): Intrinsic => arn('execute-api', '${ApprovalsApi}/' + route);

/** Only the functions Answer and Slack may resume a waiting execution. */
export const recordDecision = [
  putItems('CountAnswer', ['approval#*', 'looks#*']),
  // The action has no resource-level permissions. The task token, which is stored only in the
  // approval, identifies the execution.
  allow('WakeExecution', 'states:SendTaskSuccess', '*'),
  // Announces the decision.
  ...publishAlerts,
];

export const approvals = {
  // Requests are signed with IAM credentials. API Gateway passes the caller's identity to the
  // function, so the caller cannot choose it.
  ApprovalsApi: {
    Type: 'AWS::Serverless::HttpApi',
    Condition: 'Home',
    Properties: {
      Name: prefixed('approvals'),
      StageName: '$default',
      Auth: { EnableIamAuthorizer: true, DefaultAuthorizer: 'AWS_IAM' },
      DefaultRouteSettings: {
        ThrottlingRateLimit: ref('ApprovalsPerSecond'),
        ThrottlingBurstLimit: 10,
      },
      AccessLogSettings: {
        DestinationArn: getArn('ApprovalsLogs'),
        Format:
          '{"requestId":"$context.requestId","at":"$context.requestTime",' +
          '"route":"$context.routeKey","status":"$context.status", ' +
          '"caller":"$context.identity.userArn","latencyMs":"$context.responseLatency"}',
      },
      Tags: { baton: stackName },
    },
  },
  ApprovalsLogs: logGroup(`/aws/vendedlogs/apigateway/${stack}-approvals`, 'Home'),

  ...lambda('Answer', {
    condition: 'Home',
    entry: 'operators/answer.ts',
    probes: true,
    description: 'Counts the answer of a person whom API Gateway has identified.',
    timeoutSeconds: 15,
    memoryMb: 256,
    routes: { Post: { Path: '/answers' }, SelfTest: { Path: throwawayAnswersPath } },
    statements: [
      readItems(['approval#*', 'approvals#*', 'config#*', 'looks#*', 'node#*', 'batch#*#end']),
      ...recordDecision,
    ],
  }),

  ...lambda('TakeRequest', {
    condition: 'Home',
    entry: 'operators/take-request.ts',
    description: 'Starts a move or sends a notice for a person whom API Gateway has identified.',
    timeoutSeconds: 15,
    // A drain parses every configuration of the fleet, and CPU comes with memory.
    memoryMb: 1024,
    routes: { Post: { Path: '/requests' } },
    statements: [
      allowItems(
        'ReadItems',
        ['dynamodb:GetItem', 'dynamodb:BatchGetItem'],
        ['breaker#suspicions', 'breaker#clearance', 'fleet', 'config#*', 'lease#*', 'batch#*'],
      ),
      putItems('Drain', ['config##drains', 'batch#*']),
      beginAlertTest,
      startFailover,
      // Sends an alert test, or reports that an operator has stopped all failovers.
      ...publishAlerts,
    ],
  }),
} satisfies Resources;
