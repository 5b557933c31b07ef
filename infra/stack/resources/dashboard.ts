/** The CloudWatch dashboard, and the function that renders its custom widget. */
import { readFileSync } from 'node:fs';
import { executionArns, stackName, sub, type Resources } from '../helpers/cloudformation.ts';
import { allow } from '../helpers/iam.ts';
import { lambda } from '../helpers/lambda.ts';
import { describeTable, readApprovals, readItems } from '../helpers/statements.ts';

/**
 * JSON with `Fn::Sub` variables. A graph by validator has at most 50 lines, because the survey
 * writes those metrics for at most 50 validators.
 */
const body = readFileSync(new URL('dashboard.json.tpl', import.meta.url), 'utf8');

export const dashboard = {
  ...lambda('Console', {
    condition: 'Home',
    entry: 'operators/console.ts',
    description: 'A page for the dashboard, who signs and what waits. Changes nothing.',
    timeoutSeconds: 25,
    memoryMb: 512,
    errorMetric: null,
    statements: [
      readItems([
        'lease#*',
        'node#*',
        'config#*',
        'fleet',
        'pause#*',
        'breaker#*',
        'quarantine#*',
        'approvals#*',
        'batch#*',
        'history#*',
        'watch#*',
        'watcher#*',
        'survey#*',
        'table',
      ]),
      readApprovals(),
      // An execution's history also contains task tokens, but this role has no permission to use
      // them.
      allow(
        'SeeExecutions',
        ['states:DescribeExecution', 'states:GetExecutionHistory'],
        executionArns,
      ),
      describeTable,
    ],
  }),
  Dashboard: {
    Type: 'AWS::CloudWatch::Dashboard',
    Condition: 'FullAtHome',
    Properties: { DashboardName: stackName, DashboardBody: sub(body) },
  },
} satisfies Resources;
