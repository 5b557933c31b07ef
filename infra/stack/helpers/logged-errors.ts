/**
 * Counts the errors of many functions in one metric, from their logs. An alarm can have only ten
 * metrics, and is billed for each.
 */
import type { ConditionName } from '../conditions.ts';
import { metric, type Metric } from './alarms.ts';
import { prefixed, ref, type Resource } from './cloudformation.ts';
import type { FunctionId } from './logical-ids.ts';

export type ErrorMetric = 'FunctionErrors' | 'SlackErrors';

/** A filter on plain text cannot set dimensions, so the name holds the stack. */
export const loggedErrors = (name: ErrorMetric): Metric =>
  metric('Baton', prefixed(name), {}, 'Sum');

/** Lambda logs these itself, so they also cover a function that can no longer report anything. */
const errorPhrases = [
  'Invoke Error',
  'Init Error',
  'Uncaught Exception',
  'Unhandled Promise Rejection',
  'Runtime exited',
  'Task timed out',
  'Status: error',
  'Status: timeout',
];

export const errorFilter = (
  id: FunctionId,
  name: ErrorMetric,
  condition: ConditionName | undefined,
): Resource => {
  const { Namespace, MetricName } = loggedErrors(name);
  return {
    Type: 'AWS::Logs::MetricFilter',
    Condition: condition,
    Properties: {
      LogGroupName: ref(`${id}Logs`),
      FilterPattern: errorPhrases.map((phrase) => `?"${phrase}"`).join(' '),
      // Without a default value, the metric is billed only for hours with errors.
      MetricTransformations: [{ MetricNamespace: Namespace, MetricName, MetricValue: '1' }],
    },
  };
};
