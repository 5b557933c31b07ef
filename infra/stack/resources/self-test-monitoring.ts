/** What the self-test needs to check logs, metrics, alerts and vantages. */
import { arn, getArn, ref, stack } from '../helpers/cloudformation.ts';
import { allow, allowItems, deny, type Statement } from '../helpers/iam.ts';
import { publishToTopic } from '../helpers/statements.ts';

const testAlarms = arn('cloudwatch', `alarm:${stack}-self-test-*`);

export const checkMonitoring: readonly Statement[] = [
  allow('SearchOwnLog', 'logs:FilterLogEvents', getArn('SelfTestLogs')),
  // Only a stream of its own in each group, so it cannot read what the others have logged.
  allow(
    'TestLogGroups',
    ['logs:CreateLogStream', 'logs:PutLogEvents', 'logs:GetLogEvents'],
    ['/aws/lambda', '/aws/vendedlogs/*'].map((folder) =>
      arn('logs', `log-group:${folder}/${stack}-*:log-stream:self-test`),
    ),
  ),
  // These actions have no resource-level permissions.
  allow(
    'SeeMonitoring',
    ['logs:DescribeLogGroups', 'cloudwatch:DescribeAlarms', 'cloudwatch:GetMetricStatistics'],
    '*',
  ),
  allow(
    'UseTestAlarm',
    [
      'cloudwatch:PutMetricAlarm',
      'cloudwatch:SetAlarmState',
      'cloudwatch:DescribeAlarmHistory',
      'cloudwatch:DeleteAlarms',
    ],
    testAlarms,
  ),
  // An alarm's action could otherwise stop an instance.
  deny('OnlyNotify', 'cloudwatch:PutMetricAlarm', testAlarms, {
    'ForAnyValue:StringNotEquals': { 'cloudwatch:AlarmActions': [ref('Topic')] },
  }),
  publishToTopic,
  allowItems('ReadVantages', 'dynamodb:GetItem', ['fleet', 'config#*']),
];
